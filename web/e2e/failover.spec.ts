// Tests of the web app while nodes are killed or frozen.
import { expectStoredMessages } from './support/stored_messages';
import { expect, test } from './support/test';

test.use({ clusterOptions: { nodes: 5, proxied: true } });

const kSend = 'POST /parley.v1.MessageService/SendMessage';

for (const [moment, hold] of [
  ['after it has committed it and before its answer arrives', false],
  ['before it has taken it', true],
] as const) {
  test(
    `a message arrives once if the serving node is killed ${moment}`,
    { tag: hold ? '@long' : [] },
    async ({ open, person, cluster }) => {
      const [ann, ben] = [await person('ann'), await person('ben')];
      const own = await cluster.follower();
      const bens = await open({ as: ben, node: await cluster.follower([own]) });
      const anns = await open({ as: ann, node: own });
      await anns.tagDocument();
      await anns.open(ben.name);
      await bens.open(ann.name);
      await anns.send('before');
      await anns.expectCommitted('before');
      await anns.composer.fill('in the middle');
      const lost = cluster.loseOneReply(kSend, { hold });
      // Wait until the send is under way:
      // - If the proxy holds the request back, wait for the "sending" mark. Poll inside the browser, because
      //   the mark is shown for at most 2.5 s and a slow test process could miss it.
      // - If the proxy only drops the response, wait until the node has responded. In this case the mark may
      //   never appear, because the message's event confirms the send even though the response is lost.
      const underWay = hold
        ? anns.page.waitForFunction(() => document.querySelector('[data-mark="sending"]') !== null)
        : lost.answered;
      await Promise.all([underWay, anns.composer.press('Enter')]);
      await cluster.kill(await lost.asked);
      await anns.expectCommitted('in the middle');
      await expect(anns.message('in the middle')).toHaveCount(1);
      await expect(bens.message('in the middle')).toHaveCount(1);
      await bens.send('and on it goes');
      await expect(anns.message('and on it goes')).toHaveCount(1);
      await anns.expectBodies(['before', 'in the middle', 'and on it goes']);
      await anns.expectNoReload();
      await expectStoredMessages(ann.at(cluster.origin(await cluster.leader())), ben, [
        'before',
        'in the middle',
        'and on it goes',
      ]);
    },
  );
}

test('killing the leader causes no reload, keeps the login, draft and scroll position, and loses no message', async ({
  open,
  person,
  cluster,
}) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  const lines = Array.from({ length: 120 }, (_, index) => `line ${String(index)}`);
  for (const line of lines) await ben.send(ann.name, line);
  const leader = await cluster.leader();
  const follower = await cluster.follower();
  for (const [own, others, round] of [
    [leader, follower, 1],
    [follower, await cluster.follower([follower]), 2],
  ] as const) {
    await cluster.heal();
    const killed = await cluster.leader();
    const anns = await open({ as: ann, node: own });
    const bens = await open({ as: ben, node: others });
    await anns.tagDocument();
    await anns.open(ben.name);
    await bens.open(ann.name);
    await expect(anns.message('line 119')).toBeVisible();
    await anns.composer.fill('a draft that nobody');
    await anns.message('line 95').scrollIntoViewIfNeeded();
    const place = await anns.offsetOf('line 95');
    await cluster.kill(killed);
    await cluster.waitUntilWritable();
    const text = `through the failover ${String(round)}`;
    await bens.send(text);
    await bens.expectCommitted(text);
    await expect(anns.row(ben.name)).toHaveAccessibleName(new RegExp(text));
    await expect(anns.composer).toHaveValue('a draft that nobody');
    await expect(anns.banner).toHaveCount(0);
    expect(await anns.offsetOf('line 95')).toBe(place);
    await anns.composer.press('End');
    await anns.composer.pressSequentially(` loses ${String(round)}`);
    await anns.composer.press('Enter');
    await anns.expectCommitted(`a draft that nobody loses ${String(round)}`);
    await expect(bens.message(`a draft that nobody loses ${String(round)}`)).toHaveCount(1);
    await expect(anns.message(text)).toHaveCount(1);
    await expect(anns.banner).toHaveCount(0);
    await anns.expectNoReload();
    await anns.page.context().close();
    await bens.page.context().close();
  }
  const two = [1, 2].flatMap((round) => [
    `through the failover ${String(round)}`,
    `a draft that nobody loses ${String(round)}`,
  ]);
  await expectStoredMessages(ann.at(cluster.origin(await cluster.leader())), ben, [...lines, ...two]);
});

test('the web app moves to another node when its node freezes', async ({ open, person, cluster }) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  const own = await cluster.follower();
  const anns = await open({ as: ann, node: own });
  const bens = await open({ as: ben, node: await cluster.follower([own]) });
  await anns.open(ben.name);
  await bens.open(ann.name);
  await cluster.freeze(own);
  await bens.send('can you hear me?');
  await expect(anns.message('can you hear me?')).toHaveCount(1);
  await anns.send('yes');
  await anns.expectCommitted('yes');
  await expect(bens.message('yes')).toHaveCount(1);
});

test('with three of five nodes down reading works and messages wait, and they are sent in order after recovery', async ({
  open,
  person,
  cluster,
}) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  await ben.send(ann.name, 'from better days');
  const own = await cluster.follower();
  const dead = cluster.ids.filter((id) => id !== own).slice(0, 3);
  const anns = await open({ as: ann, node: own });
  await anns.tagDocument();
  await anns.open(ben.name);
  await anns.send('all is well');
  await anns.expectCommitted('all is well');
  await Promise.all(dead.map((id) => cluster.kill(id)));
  await expect(anns.banner).toHaveAttribute('data-connection', 'read_only');
  await expect(anns.banner).toContainText("Messages can't be sent right now.");
  const queue = ['first in the queue', 'second in the queue', 'third in the queue'];
  for (const body of queue) await anns.send(body);
  await expect(anns.banner).toContainText('3 messages waiting');
  for (const body of queue.slice(1)) await anns.expectStatus(body, 'Queued');
  // Reading still works, even after a reload.
  await anns.page.reload();
  await expect(anns.message('from better days')).toBeVisible();
  for (const body of queue) await expect(anns.message(body)).toHaveCount(1);
  await expect(anns.banner).toHaveAttribute('data-connection', 'read_only');
  await anns.tagDocument();
  await expect(anns.connectionIndicator).toHaveAccessibleName(/^Can't send/);

  await cluster.heal();
  for (const body of queue) await anns.expectCommitted(body);
  await expect(anns.banner).toHaveCount(0);
  await anns.expectLive();
  await anns.expectBodies(['from better days', 'all is well', ...queue]);
  await anns.expectNoReload();
  await expectStoredMessages(ann.at(cluster.origin(await cluster.leader())), ben, [
    'from better days',
    'all is well',
    ...queue,
  ]);
});

test(
  'the web app recovers by itself after all nodes are restarted',
  { tag: '@long' },
  async ({ open, person, cluster }) => {
    const [ann, ben] = [await person('ann'), await person('ben')];
    const anns = await open({ as: ann, node: 2 });
    await anns.tagDocument();
    await anns.open(ben.name);
    await anns.send('good night');
    await anns.expectCommitted('good night');
    await Promise.all(cluster.ids.map((id) => cluster.kill(id)));
    await expect(anns.banner).toHaveAttribute('data-connection', 'reconnecting');
    await anns.send('nobody is there');
    await cluster.heal();
    await anns.expectCommitted('nobody is there');
    await expect(anns.banner).toHaveCount(0);
    await anns.expectNoReload();
    await expectStoredMessages(ann, ben, ['good night', 'nobody is there']);
  },
);
