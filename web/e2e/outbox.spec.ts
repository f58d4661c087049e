// Tests of messages that the user writes while the app cannot send. These messages must survive a reload, and
// arrive once and in order.
import { expectStoredMessages } from './support/stored_messages';
import { expect, test, type ChatPage } from './support/test';

test.use({ clusterOptions: { nodes: 5, proxied: true } });

const kSend = 'POST /parley.v1.MessageService/SendMessage';
const kFive = ['one of five', 'two of five', 'three of five', 'four of five', 'five of five'];

async function goOffline(chat: ChatPage): Promise<void> {
  await chat.page.context().setOffline(true);
  await expect(chat.banner).toHaveAttribute('data-connection', 'offline');
}

// Waits until the service worker controls the page.
async function waitForServiceWorker(chat: ChatPage): Promise<void> {
  await chat.page.evaluate(async () => {
    await navigator.serviceWorker.ready;
    if (!navigator.serviceWorker.controller)
      await new Promise((resolve) => {
        navigator.serviceWorker.addEventListener('controllerchange', resolve);
      });
  });
}

test('five queued messages arrive once and in order despite a reload and a lost response', async ({
  open,
  person,
  cluster,
  consoles,
}) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  consoles.wasOffline = true;
  const bens = await open({ as: ben, node: 2 });
  const anns = await open({ as: ann, node: 1, host: 'localhost' });
  await waitForServiceWorker(anns);
  await anns.open(ben.name);
  await bens.open(ann.name);
  await goOffline(anns);
  for (const body of kFive) await anns.send(body);
  await anns.expectBodies(kFive);
  await anns.page.reload();
  await anns.expectBodies(kFive);
  for (const body of kFive) await anns.expectStatus(body, 'Queued');
  const lost = cluster.loseOneReply(kSend);
  await anns.page.context().setOffline(false);
  await lost.answered;
  await anns.expectStatus(kFive[0]!, 'Retrying', 'Sent', 'Read');
  for (const body of kFive) await anns.expectCommitted(body);
  await anns.expectBodies(kFive);
  await bens.expectBodies(kFive);
  await expect(anns.banner).toHaveCount(0);
  await expectStoredMessages(ben, ann, kFive);
});

test('a message arrives once if the tab reloads during its send', async ({ open, person, cluster }) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  const anns = await open({ as: ann, node: 1 });
  await anns.open(ben.name);
  const lost = cluster.loseOneReply(kSend);
  await anns.send('sent and asked again');
  await anns.send('behind it');
  await expect(anns.message('behind it')).toHaveCount(1);
  await lost.answered;
  // Allow network errors in the browser's console. The reload aborts the pending request, which the browser
  // logs as an error.
  cluster.wasFaulty = true;
  await anns.page.reload();
  await anns.expectCommitted('sent and asked again');
  await anns.expectCommitted('behind it');
  await anns.expectBodies(['sent and asked again', 'behind it']);
  await expectStoredMessages(ben, ann, ['sent and asked again', 'behind it']);
});

test('while offline loaded messages stay and new ones wait, and missed messages appear afterwards', async ({
  open,
  person,
  consoles,
}) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  consoles.wasOffline = true;
  await ben.send(ann.name, 'before');
  const anns = await open({ as: ann, node: 1 });
  await anns.tagDocument();
  await anns.open(ben.name);
  await expect(anns.message('before')).toBeVisible();
  await anns.composer.fill('a draft');
  await goOffline(anns);
  await ben.send(ann.name, 'meanwhile');
  await anns.send('from the tunnel');
  await anns.expectStatus('from the tunnel', 'Queued');
  await expect(anns.message('before')).toBeVisible();
  await anns.page.context().setOffline(false);
  await anns.expectCommitted('from the tunnel');
  await anns.expectBodies(['before', 'meanwhile', 'from the tunnel']);
  await expect(anns.banner).toHaveCount(0);
  await anns.expectNoReload();
});

test('a reload while offline shows the web app, the conversations and the queued messages', async ({
  open,
  person,
  consoles,
}) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  consoles.wasOffline = true;
  await ben.send(ann.name, 'kept in the list');
  const anns = await open({ as: ann, node: 1, host: 'localhost' });
  await waitForServiceWorker(anns);
  await anns.open(ben.name);
  await expect(anns.message('kept in the list')).toBeVisible();
  await anns.expectRow(ben.name, 'kept in the list');
  await goOffline(anns);
  await anns.send('written offline');
  await anns.expectStatus('written offline', 'Queued');
  await anns.composer.fill('half a sentence');
  await anns.page.reload();
  await expect(anns.banner).toHaveAttribute('data-connection', 'offline');
  await expect(anns.row(ben.name)).toBeVisible();
  await anns.expectStatus('written offline', 'Queued');
  await expect(anns.composer).toHaveValue('half a sentence');
  await anns.page.context().setOffline(false);
  await anns.expectCommitted('written offline');
  await anns.expectBodies(['kept in the list', 'written offline']);
});

test('a reload works while the serving node is dead', async ({ open, person, cluster }) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  const own = await cluster.follower();
  const anns = await open({ as: ann, node: own, host: 'localhost' });
  await waitForServiceWorker(anns);
  await anns.open(ben.name);
  await anns.send('while it lived');
  await anns.expectCommitted('while it lived');
  await cluster.kill(own);
  await anns.page.reload();
  await anns.expectLive();
  await anns.expectBodies(['while it lived']);
  await anns.send('and after');
  await anns.expectCommitted('and after');
  await ben.at(cluster.origin(await cluster.leader())).send(ann.name, 'an answer');
  await expect(anns.message('an answer')).toHaveCount(1);
});

test('a queued message can be discarded', async ({ open, person, consoles }) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  consoles.wasOffline = true;
  const anns = await open({ as: ann });
  await anns.open(ben.name);
  await goOffline(anns);
  await anns.send('better not');
  await anns.send('rather this');
  await anns.message('better not').getByRole('button', { name: 'Discard' }).click();
  await anns.page.context().setOffline(false);
  await anns.expectCommitted('rather this');
  await anns.expectBodies(['rather this']);
  await expectStoredMessages(ben, ann, ['rather this']);
});

test('sending goes on after the browser closes its database, and the composer warns when nothing can be saved', async ({
  open,
  person,
  consoles,
}) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  const anns = await open({ as: ann });
  const { page } = anns;
  await anns.open(ben.name);
  await anns.send('before');
  await anns.expectCommitted('before');
  const devtools = await page.context().newCDPSession(page);
  const clearDatabase = () =>
    devtools.send('Storage.clearDataForOrigin', { origin: anns.origin, storageTypes: 'indexeddb' });
  await clearDatabase();
  await anns.send('reopened');
  await anns.expectCommitted('reopened');

  await page.evaluate(() => {
    indexedDB.open = () => {
      throw new DOMException('Connection lost', 'UnknownError');
    };
  });
  await clearDatabase();
  consoles.wasOffline = true;
  await goOffline(anns);
  await anns.send('in memory');
  const warning = page.getByRole('form', { name: 'Write a message' }).getByRole('alert');
  await expect(warning).toContainText('could not save your message');
  await page.screenshot({ path: test.info().outputPath('warning.png') });
  await page.context().setOffline(false);
  await anns.expectCommitted('in memory');
  await expect(warning).toHaveCount(0);
  await expectStoredMessages(ben, ann, ['before', 'reopened', 'in memory']);
});
