// Tests the admin's "Health" tab while a node is stopped and started again, and without a majority.
import { audit } from './support/axe';
import { expect, test } from './support/test';

test('an admin sees which node is down and what to do, on a phone in both themes', async ({
  open,
  cluster,
}) => {
  const { page } = await open({
    as: await cluster.admin(),
    viewport: { width: 360, height: 640 },
    reducedMotion: 'reduce',
    permissions: ['clipboard-read', 'clipboard-write'],
  });
  await cluster.stop(3);
  await page.getByRole('button', { name: 'Manage', exact: true }).click();
  await page.getByRole('radio', { name: 'Health' }).click();
  const health = page.getByRole('group', { name: 'Cluster health' });
  const nodes = health.getByRole('table', { name: 'Nodes' }).locator('tbody');
  const findings = health.getByRole('list', { name: 'Findings' }).getByRole('listitem');

  await expect(nodes.last()).toContainText('Not responding');
  await expect(nodes.first()).toContainText(/free of \d.*Version \d/u);
  await expect(findings.first()).toContainText('Problem');
  await expect(findings.filter({ hasText: 'Node 3 does not respond' })).toContainText(
    'What to do: Start the node',
  );
  await expect(health).toContainText('No backups are scheduled.');
  await health.getByRole('button', { name: 'Copy systemctl start parleyd' }).click();
  await expect(health).toContainText('Copied.');
  expect(await page.evaluate(() => navigator.clipboard.readText())).toBe('systemctl start parleyd');
  for (const colorScheme of ['light', 'dark'] as const) {
    await page.emulateMedia({ colorScheme });
    expect(await audit(page)).toEqual([]);
  }
  expect(await health.evaluate((element) => element.scrollWidth - element.clientWidth)).toBe(0);

  await cluster.startNode(3);
  await expect(nodes.last()).toContainText('free of', { timeout: 30_000 });

  // An admin who loads the web app while the cluster has no majority can still open the tab.
  await Promise.all([cluster.kill(2), cluster.kill(3)]);
  await page.reload();
  await page.getByRole('button', { name: 'Manage', exact: true }).click();
  await page.getByRole('radio', { name: 'Health' }).click();
  await expect(findings.filter({ hasText: 'Node 2 does not respond' })).toBeVisible();
});
