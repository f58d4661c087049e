// Tests the live cluster view through a failover.
import { expect, test } from './support/test';

test.use({ clusterOptions: { nodes: 5, proxied: true } });

const kSoon = { timeout: 3_000 }; // The view is updated once a second.

test('the cluster view shows nodes, roles, term and indexes live, and a failover with its duration', async ({
  open,
  person,
  cluster,
}) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  const own = await cluster.follower();
  const chat = await open({ as: ann, node: own });
  await chat.tagDocument();
  await chat.connectionIndicator.click();
  const view = chat.page.getByRole('complementary', { name: 'Cluster' });
  const node = (id: number) => view.getByRole('listitem').filter({ hasText: `Node ${String(id)}:` });
  const fact = (name: string) => view.locator('dl > div').filter({ hasText: name }).first().locator('dd');
  await expect(view.getByRole('status')).toContainText('All 5 nodes are healthy');
  for (const id of cluster.ids)
    await expect(node(id)).toContainText(cluster.origin(id).replace('http://', ''));
  // On a busy machine the leader can change at any time, so look it up again on each try.
  let leader = 0;
  await expect(async () => {
    leader = await cluster.leader();
    const { term } = await cluster.status(leader);
    await expect(view.getByRole('status')).toContainText(
      `Node ${String(leader)} is the leader in term ${term.toLocaleString('en')}.`,
      kSoon,
    );
    for (const id of cluster.ids)
      await expect(node(id)).toContainText(id === leader ? 'Leader' : 'Follower', kSoon);
    await expect(fact('Term')).toHaveText(term.toLocaleString('en'), kSoon);
  }).toPass();

  // The commit index is updated live.
  await ann.sendMany(
    ben.name,
    Array.from({ length: 200 }, (_, index) => `load ${String(index)}`),
  );
  await expect(async () => {
    const { commitIndex } = await cluster.status(own);
    await expect(fact('Committed')).toHaveText(commitIndex.toLocaleString('en'), kSoon);
  }).toPass();

  leader = await cluster.leader();
  await cluster.kill(leader);
  await expect(node(leader)).toContainText(/Down|No contact/);
  await expect(async () => {
    const next = await cluster.leader();
    const { term } = await cluster.status(next);
    await expect(view.getByRole('status')).toContainText(`Node ${String(next)} is the leader`, kSoon);
    await expect(node(next)).toContainText('Leader', kSoon);
    const text = `Node ${String(next)} took over, term ${term.toLocaleString('en')}`;
    const change = view.locator('.change').filter({ has: chat.page.getByText(text, { exact: true }) });
    await expect(change).toBeVisible(kSoon);
    await expect(change.locator('.change-gap')).toHaveText(/^[\d.]+ (ms|s|min)$/, kSoon);
  }).toPass();
  await cluster.heal();
  await expect(view.getByRole('status')).toContainText('All 5 nodes are healthy');
  await expect(node(leader)).toContainText('Healthy');

  // Kill the node from which the view gets its data (the reporting node), so that the view must switch to
  // another. The reporting node is the one that served the web app, unless that node was slow to respond.
  const here = Number(
    await view.getByRole('listitem').filter({ hasText: 'reporting' }).getAttribute('data-node'),
  );
  await cluster.kill(here);
  await expect(node(here)).toContainText(/Down|No contact/);
  await expect(node(here)).not.toContainText('reporting');
  await chat.expectNoReload();
  await chat.page.keyboard.press('Escape');
  await expect(view).toHaveCount(0);
});
