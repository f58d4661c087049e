// Tests of an open conversation: scrolling through many messages, unread messages, deleting, and deleted
// accounts.
import { signal } from '@preact/signals';
import { afterEach, beforeEach, expect, test } from 'vitest';

import type { Timeline } from '../src/model/contract/messages';
import { ReadMarks } from '../src/model/conversations/read_marks';
import { bodies, FakeBrowser, statuses, until, type Tab } from './fake_browser';
import { FakeCluster } from './fake_cluster';

let cluster: FakeCluster;
let browser: FakeBrowser;
let tab: Tab;

beforeEach(() => {
  cluster = new FakeCluster();
  for (const name of ['alice', 'bob', 'constructor', '__proto__']) cluster.addPerson(name);
  browser = FakeBrowser.of(cluster);
  tab = browser.openTab();
});
afterEach(() => {
  tab.close();
});

test('a window of at most 300 messages scrolls through 10,000 without missing any', async () => {
  for (let number = 0; number < 10_000; ++number)
    cluster.sendFrom(
      number % 2 === 0 ? 'alice' : 'bob',
      number % 2 === 0 ? 'bob' : 'alice',
      number.toString(),
    );
  cluster.markReadBy(
    'alice',
    cluster.messages.map((message) => message.id),
  );
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  const seen = new Set(bodies(timeline));
  let most = 0;
  while (timeline.hasOlder.value) {
    await timeline.loadOlder();
    for (const body of bodies(timeline)) seen.add(body);
    most = Math.max(most, timeline.messages.value.length);
  }
  expect(most).toBe(300);
  expect(seen.size).toBe(10_000);
  expect(bodies(timeline)[0]).toBe('0');
  expect(timeline.hasNewer.value).toBe(true);

  // A new message does not move the window.
  const before = bodies(timeline);
  cluster.sendFrom('bob', 'alice', 'new');
  await until(() => timeline.newBelow.value === 1);
  expect(bodies(timeline)).toEqual(before);
  await timeline.loadNewer();
  expect(bodies(timeline)[0]).toBe('40');
  expect(timeline.messages.value.length).toBe(300);
  await timeline.jumpToNewest();
  expect(bodies(timeline).at(-1)).toBe('new');
  expect([timeline.newBelow.value, timeline.hasNewer.value, timeline.messages.value.length]).toEqual([
    0,
    false,
    40,
  ]);
  cluster.sendFrom('bob', 'alice', 'newer');
  await until(() => bodies(timeline).at(-1) === 'newer');
  expect(timeline.messages.value.length).toBe(41);
});

test('the "New messages" divider stays where it was when the conversation was opened', async () => {
  cluster.sendFrom('bob', 'alice', 'old');
  cluster.markReadBy(
    'alice',
    cluster.messages.map((message) => message.id),
  );
  const first = cluster.sendFrom('bob', 'alice', 'new');
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  await until(() => timeline.firstUnreadKey.value !== null);
  expect(timeline.firstUnreadKey.value).toBe(timeline.messages.value[1]!.key);
  timeline.markSeen([first.id]);
  await until(() => !timeline.messages.value[1]!.unread);
  expect(timeline.firstUnreadKey.value).toBe(timeline.messages.value[1]!.key);
});

// Sends 600 messages, and marks the first `read` of them as read.
const sayManyTo = (name: string, read: number): void => {
  for (let number = 1; number <= 600; ++number) cluster.sendFrom('bob', name, number.toString());
  cluster.markReadBy(
    name,
    cluster.messages.slice(0, read).map((message) => message.id),
  );
};
const bodyAtLine = (timeline: Timeline): string | undefined =>
  timeline.messages.value.find((message) => message.key === timeline.firstUnreadKey.value)?.body;

test('a conversation opens at its first unread message, and can jump to the newest and back', async () => {
  sayManyTo('alice', 120);
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  expect([bodies(timeline)[0], bodyAtLine(timeline), timeline.hasNewer.value]).toEqual(['101', '121', true]);
  expect([
    timeline.unseen.value.above,
    timeline.unseen.value.shown.size,
    timeline.unseen.value.below,
  ]).toEqual([0, 60, 420]);
  timeline.markSeen(timeline.messages.value.slice(20, 30).map((message) => message.id!));
  expect(timeline.unseen.value.shown.size).toBe(50);
  await timeline.jumpToNewest();
  expect([bodies(timeline).at(-1), timeline.unseen.value.above, timeline.unseen.value.below]).toEqual([
    '600',
    430,
    0,
  ]);
  await timeline.jumpToFirstUnread();
  expect([bodyAtLine(timeline), bodies(timeline)[0]]).toEqual(['131', '111']);
  timeline.markAllSeen();
  expect([
    timeline.unseen.value.above,
    timeline.unseen.value.shown.size,
    timeline.unseen.value.below,
  ]).toEqual([0, 0, 0]);
  await until(() => tab.app.totalUnread.value === 0);
});

test('marking all as read includes the messages above the loaded ones', async () => {
  for (let number = 1; number <= 3_100; ++number) cluster.sendFrom('bob', 'alice', number.toString());
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  expect(tab.app.totalUnread.value).toBe(3_100);
  timeline.markAllSeen();
  await until(() => tab.app.totalUnread.value === 0);
});

test('marking all as read completes despite partly read messages, a closed conversation and a failed page', async () => {
  for (let number = 1; number <= 3_600; ++number) cluster.sendFrom('bob', 'alice', number.toString());
  await tab.signIn('alice');
  const first = await tab.open('bob');
  first.markSeen(cluster.messages.slice(1_600, 1_700).map((message) => message.id));
  await until(() => tab.app.totalUnread.value === 3_500);
  first.close();
  const timeline = await tab.open('bob');
  timeline.markAllSeen();
  for (const node of cluster.nodes)
    cluster.change(() => {
      node.state = 'down';
    });
  timeline.close();
  await until(() => tab.app.connection.value.kind !== 'live');
  for (const node of cluster.nodes)
    cluster.change(() => {
      node.state = 'up';
    });
  await until(() => tab.app.totalUnread.value === 0);
});

test('messages seen while marking as read was off count as unseen when it is switched on', async () => {
  sayManyTo('alice', 560);
  await tab.signIn('alice');
  tab.app.settings.markRead.value = false;
  const timeline = await tab.open('bob');
  timeline.markSeen(cluster.messages.map((message) => message.id));
  tab.app.settings.markRead.value = true;
  expect(timeline.unseen.value.shown.size).toBe(40);
});

test('a conversation with an outdated cache loads only its newest messages', async () => {
  sayManyTo('alice', 600);
  await tab.signIn('alice');
  (await tab.open('bob')).close();
  tab.close();
  for (let number = 0; number < 5_000; ++number) cluster.sendFrom('alice', 'bob', 'since');
  tab = browser.openTab();
  await tab.isLive();
  const calls = (): number =>
    cluster.nodes.flatMap((node) => node.calls).filter((name) => name === 'listMessages').length;
  const before = calls();
  await tab.open('bob');
  expect(calls() - before).toBeLessThan(3);
});

test('a failed load of older messages is not retried immediately', async () => {
  sayManyTo('alice', 600);
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  browser.setOnline(false);
  for (const node of cluster.nodes)
    cluster.change(() => {
      node.state = 'down';
    });
  void timeline.loadOlder();
  await until(() => timeline.error.value !== null);
  expect(timeline.loading.value).toBe('older');
});

test('with marking as read off, a conversation opens at its end and only later messages are unseen', async () => {
  sayManyTo('alice', 0);
  await tab.signIn('alice');
  tab.app.settings.markRead.value = false;
  const timeline = await tab.open('bob');
  expect([bodies(timeline).at(-1), timeline.firstUnreadKey.value, timeline.unseen.value.shown.size]).toEqual([
    '600',
    null,
    0,
  ]);
  const { id } = cluster.sendFrom('bob', 'alice', 'news');
  await until(() => timeline.unseen.value.shown.size === 1);
  timeline.markSeen([id]);
  expect(timeline.unseen.value.shown.size).toBe(0);
});

test('deleting a message removes it from the conversation and updates the preview in the list', async () => {
  cluster.sendFrom('bob', 'alice', 'one');
  cluster.sendFrom('bob', 'alice', 'two');
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  expect(await timeline.remove([timeline.messages.value[1]!.key])).toMatchObject({ ok: true });
  expect(bodies(timeline)).toEqual(['one']);
  await until(() => tab.row('bob')?.lastLine === 'one' && tab.app.totalUnread.value === 1);
});

test('the first message creates the conversation and its row', async () => {
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  expect(timeline.key.value).toBe('pbob');
  timeline.send('hello');
  await until(() => statuses(timeline)[0] === 'committed');
  expect(timeline.key.value).toBe(`c${timeline.conversationId.value!.toString()}`);
  await until(() => tab.row('bob')?.key === timeline.key.value);
  expect(tab.app.conversations.value.length).toBe(1);
});

test("a deleted account's conversation is marked as such, and the messages sent to it disappear", async () => {
  cluster.sendFrom('bob', 'alice', 'from bob');
  cluster.sendFrom('alice', 'bob', 'to bob');
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  cluster.deleteAccount('bob');
  await until(() => timeline.peerGone.value && bodies(timeline).join() === 'from bob');
  await until(() => tab.row('bob')?.peerGone === true && tab.row('bob')?.lastLine === 'from bob');
  cluster.addPerson('bob');
  const other = await tab.open('bob');
  expect(other.key.value).toBe('pbob');
  expect([other.peerGone.value, bodies(other)]).toEqual([false, []]);
});

test('a conversation with an unknown name is marked as having no account', async () => {
  await tab.signIn('alice');
  const timeline = await tab.open('nobody');
  expect(timeline.peerGone.value).toBe(true);
});

test('drafts survive a reload, even for account names such as __proto__', async () => {
  await tab.signIn('alice');
  for (const name of ['bob', 'constructor', '__proto__']) {
    const timeline = await tab.open(name);
    expect(timeline.draft.value).toBe('');
    timeline.draft.value = `to ${name}`;
  }
  tab.close();
  tab = browser.openTab();
  await tab.isLive();
  for (const name of ['bob', 'constructor', '__proto__'])
    expect((await tab.open(name)).draft.value).toBe(`to ${name}`);
  const timeline = await tab.open('bob');
  timeline.send(timeline.draft.value);
  expect(timeline.draft.value).toBe('');
});

test('a wrong password or a taken name is reported and logs no one in', async () => {
  await until(() => tab.app.session.value.kind === 'signed_out');
  expect(await tab.app.logIn('alice', 'wrong')).toMatchObject({
    ok: false,
    unknown: false,
    reason: 'WRONG_NAME_OR_PASSWORD',
  });
  expect(await tab.app.register('alice', 'password')).toMatchObject({
    ok: false,
    unknown: false,
    reason: 'NAME_TAKEN',
    field: 'name',
  });
  expect(tab.app.session.value.kind).toBe('signed_out');
  expect(await tab.app.register('dave', 'password')).toMatchObject({ ok: true });
  expect(tab.app.session.value).toMatchObject({ kind: 'signed_in', name: 'dave' });
});

test('a message that is deleted before its read mark is sent is left out of the batch', async () => {
  const marked: (readonly bigint[])[] = [];
  const readMarks = new ReadMarks({
    write: (ids) => Promise.resolve(marked.push(ids)),
    maxIds: 10,
    isEnabled: signal(true),
    mayWrite: signal(true),
  });
  readMarks.add([1n, 2n, 3n]);
  readMarks.forget([1n, 3n]);
  await until(() => marked.length > 0);
  readMarks.close();
  expect(marked).toEqual([[2n]]);
});
