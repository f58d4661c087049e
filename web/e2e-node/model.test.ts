// Tests the web app's model, without a browser, against a real cluster whose nodes are killed and frozen.
import { createConnectTransport } from '@connectrpc/connect-web';
import type { Transport } from '@connectrpc/connect';
import { afterEach, beforeEach, expect, test } from 'vitest';

import type { Connection } from '../src/model/contract/app';
import type { Timeline } from '../src/model/contract/messages';
import { bodies, FakeBrowser, statuses, until, type Tab } from '../test/fake_browser';
import { loaded } from '../test/team_fixture';
import { RealCluster } from './cluster';

const kPassword = 'a password';
const kLong_ms = 40_000;
let cluster: RealCluster;
let tabs: Tab[];

const transport = (baseUrl: string): Transport => createConnectTransport({ baseUrl, useBinaryFormat: true });

async function signUp(name: string, at: number): Promise<{ tab: Tab; browser: FakeBrowser }> {
  const browser = new FakeBrowser(transport, cluster.node(at).origin);
  const tab = browser.openTab();
  tabs.push(tab);
  expect(await tab.app.register(name, kPassword)).toMatchObject({ ok: true });
  await tab.isLive();
  await until(() => browser.knownNodes === cluster.nodes.length, 'the nodes to be known');
  return { tab, browser };
}

const kindsOf = (tab: Tab): Connection['kind'][] => {
  const kinds: Connection['kind'][] = [];
  tab.app.connection.subscribe(({ kind }) => {
    if (kinds.at(-1) !== kind) kinds.push(kind);
  });
  return kinds;
};
const allCommitted = (timeline: Timeline): boolean =>
  statuses(timeline).every((mark) => mark === undefined || mark === 'committed' || mark === 'read');

beforeEach(() => {
  tabs = [];
});
afterEach(async () => {
  for (const tab of tabs) tab.close();
  await cluster.stop();
});

test('two users chat while the nodes are killed and restarted one after another', async () => {
  cluster = await RealCluster.start(3);
  const { tab: alice } = await signUp('alice', 0);
  const { tab: bob } = await signUp('bob', 1);
  const [a, b] = [await alice.open('bob'), await bob.open('alice')];
  const said: string[] = [];
  const talk = async (count: number): Promise<void> => {
    for (let number = 0; number < count; ++number) {
      const body = `message ${said.length}`;
      said.push(body);
      a.send(body);
      await new Promise((resolve) => {
        setTimeout(resolve, 10);
      });
    }
  };
  await talk(20);
  for (const node of cluster.nodes) {
    const sending = talk(60);
    await node.stop();
    await sending;
    await until(
      () => bodies(b).length === said.length,
      `all that was said after node ${node.id} was killed`,
      kLong_ms,
    );
    node.start();
    await cluster.isReady();
  }
  await until(() => allCommitted(a) && alice.app.queuedCount.value === 0, 'everything committed', kLong_ms);
  expect(bodies(b)).toEqual(said);
  expect(bodies(a)).toEqual(said);
  expect(bob.app.totalUnread.value).toBe(said.length);
  b.markSeen(b.messages.value.map((message) => message.id!));
  await until(
    () => statuses(a).every((mark) => mark === 'read') && bob.app.totalUnread.value === 0,
    'everything read',
    kLong_ms,
  );
});

test('without a majority the model is read-only, and the outbox is sent in order after recovery', async () => {
  cluster = await RealCluster.start(3);
  const { tab: alice, browser } = await signUp('alice', 0);
  const { tab: bob } = await signUp('bob', 0);
  const [a, b] = [await alice.open('bob'), await bob.open('alice')];
  const kinds = kindsOf(alice);
  a.send('before');
  await until(() => bodies(b).length === 1 && allCommitted(a));
  await Promise.all([cluster.node(1).stop(), cluster.node(2).stop()]);
  await until(() => alice.app.connection.value.kind === 'read_only', 'read-only', kLong_ms);
  for (const body of ['one', 'two', 'three']) a.send(body);
  await until(() => statuses(a).join() === 'committed,queued,queued,queued');
  const again = await alice.open('bob'); // Reading still works.
  expect(bodies(again)).toEqual(['before', 'one', 'two', 'three']);
  // Reload while the messages are queued.
  alice.close();
  const reloaded = browser.openTab();
  tabs.push(reloaded);
  await until(
    () => reloaded.app.connection.value.kind === 'read_only',
    'read-only after the reload',
    kLong_ms,
  );
  expect(reloaded.app.queuedCount.value).toBe(3);
  cluster.node(1).start();
  await until(() => bodies(b).length === 4, 'the outbox at its end', kLong_ms);
  await reloaded.isLive();
  expect(bodies(b)).toEqual(['before', 'one', 'two', 'three']);
  // Wait for the sender's outbox to empty, because the recipient can see a message before the sender has the
  // response.
  await until(() => reloaded.app.queuedCount.value === 0);
  // When the majority was lost, the connection went straight to "read_only". It did not show "reconnecting",
  // because the tab's own node stayed up.
  expect(kinds.find((kind) => kind !== 'live')).toBe('read_only');
});

test('sends and events continue through another node when one is frozen', async () => {
  cluster = await RealCluster.start(3);
  const { tab: alice } = await signUp('alice', 2);
  const { tab: bob } = await signUp('bob', 1);
  const [a, b] = [await alice.open('bob'), await bob.open('alice')];
  a.send('before');
  await until(() => bodies(b).length === 1);
  await cluster.node(2).freeze();
  a.send('one');
  a.send('two');
  await until(
    () => bodies(b).join() === 'before,one,two' && allCommitted(a),
    'messages past the frozen node',
    kLong_ms,
  );
  b.send('answer');
  await until(() => bodies(a).at(-1) === 'answer', 'the answer', kLong_ms);
  cluster.node(2).thaw();
  a.send('after');
  await until(() => bodies(b).at(-1) === 'after');
  expect(bodies(b)).toEqual(['before', 'one', 'two', 'answer', 'after']);
});

test('all messages survive a restart of the whole cluster and a reload', async () => {
  cluster = await RealCluster.start(3);
  const { tab: alice, browser } = await signUp('alice', 0);
  await signUp('bob', 1);
  const a = await alice.open('bob');
  a.send('before');
  await until(() => allCommitted(a) && bodies(a).length === 1);
  await Promise.all(cluster.nodes.map((node) => node.stop()));
  await until(() => alice.app.connection.value.kind === 'reconnecting', 'reconnecting', kLong_ms);
  a.send('while all is down');
  for (const node of cluster.nodes) node.start();
  await cluster.isReady();
  await alice.isLive();
  await until(() => allCommitted(a) && alice.app.queuedCount.value === 0, 'all committed', kLong_ms);
  alice.close();
  await cluster.node(0).stop(); // This is the node that served the web app.
  const reloaded = browser.openTab();
  tabs.push(reloaded);
  await reloaded.isLive();
  const again = await reloaded.open('bob');
  await until(() => bodies(again).join() === 'before,while all is down', 'all of it', kLong_ms);
  const { view, stop } = reloaded.app.cluster();
  await until(
    () => view.value?.nodes.find((node) => node.id === 1)?.healthy === false && view.value.leaderId !== 1,
    'the dead node in the view',
    kLong_ms,
  );
  stop();
});

test('users can be found, passwords changed and accounts deleted', async () => {
  cluster = await RealCluster.start(1);
  const { tab: alice } = await signUp('alice', 0);
  const { tab: bob } = await signUp('bob', 0);
  const [a, b] = [await alice.open('bob'), await bob.open('alice')];
  a.send('to bob');
  b.send('to alice');
  await until(() => bodies(a).length === 2 && bodies(b).length === 2 && allCommitted(a));
  expect(await alice.app.searchPeople('B.O').loadMore()).toMatchObject({
    ok: true,
    value: [{ name: 'bob' }],
  });
  expect(await alice.app.changePassword('wrong password', 'another one')).toMatchObject({
    ok: false,
    unknown: false,
    reason: 'WRONG_PASSWORD',
    field: 'password',
  });
  expect(alice.app.session.value.kind).toBe('signed_in');
  expect(await alice.app.changePassword(kPassword, 'another one')).toMatchObject({ ok: true });
  expect(await bob.app.deleteAccount('wrong password')).toMatchObject({
    ok: false,
    reason: 'WRONG_PASSWORD',
  });
  expect(await bob.app.deleteAccount(kPassword)).toMatchObject({ ok: true });
  expect(bob.app.session.value).toMatchObject({ kind: 'signed_out' });
  await until(() => a.peerGone.value && bodies(a).join() === 'to alice', 'the account to be gone');
  await until(() => alice.row('bob')?.peerGone === true);
  expect(await alice.app.logOut()).toMatchObject({ ok: true });
  expect(await alice.app.logIn('alice', kPassword)).toMatchObject({
    ok: false,
    reason: 'WRONG_NAME_OR_PASSWORD',
  });
  expect(await alice.app.logIn('alice', 'another one')).toMatchObject({ ok: true });
  await alice.isLive();
  expect(bodies(await alice.open('bob'))).toEqual([]);
});

test('threads, activity and unread marks stay exact while a node is killed', async () => {
  cluster = await RealCluster.start(3);
  const { tab: alice } = await signUp('alice', 0);
  const { tab: bob } = await signUp('bob', 1);
  const { rooms, activity, messages } = alice.app.team.value!;
  const created = await rooms.create({ name: 'general', topic: '', byInvitation: false, hidesPast: false });
  const peer = { name: '#general', conversationId: created.ok ? created.value : 0n };
  const room = await loaded(alice.app.open(peer));
  await bob.app.team.value!.rooms.join(peer.conversationId);
  room.send('topic');
  await until(() => room.messages.value[0]?.id !== undefined, 'the first message');
  const threadId = room.messages.value[0]!.id!;
  const bobsThread = await loaded(bob.app.openThread(peer, threadId));
  const replies = Array.from({ length: 20 }, (_, at) => (at === 7 ? '@alice look' : `reply ${at}`));
  for (const body of replies) bobsThread.send(body);
  await until(() => (room.messages.value[0]?.thread?.replyCount ?? 0) > 0, 'the first reply');
  await cluster.node(0).stop();
  await until(() => activity.unreadReplies(threadId) === 20, 'the unread replies', kLong_ms);
  await until(() => room.messages.value[0]?.thread?.replyCount === 20, 'the summary', kLong_ms);
  expect([bodies(room), alice.row('#general')?.unread, alice.app.totalUnread.value]).toEqual([
    ['topic'],
    0,
    2,
  ]);
  expect(room.joins.value.at(-1)?.accountIds).toEqual([bob.app.team.value!.me]);

  const mention = room.unreadMentions.value[0]!;
  expect(await messages.locate(mention.messageId)).toMatchObject({ value: { peer, threadId } });
  const thread = await loaded(alice.app.openThread(peer, threadId));
  expect(bodies(thread)).toEqual(['topic', ...replies]);
  thread.markSeen(thread.messages.value.map(({ id }) => id!));
  expect(alice.app.totalUnread.value).toBe(0);
  expect(await thread.markUnread(mention.messageId)).toMatchObject({ ok: true });
  await until(() => activity.unreadReplies(threadId) === 13 && alice.app.totalUnread.value === 2, 'the mark');
  await until(() => thread.unseen.value.shown.size === 13, 'the unread replies in the open thread');
  await until(() => {
    bobsThread.reportTyping();
    return thread.typing.value.length === 1;
  }, 'the typing indicator');
  expect(await activity.markAllRead()).toMatchObject({ ok: true });
  await until(() => alice.app.totalUnread.value === 0, 'everything to be read');
});
