// Tests of threads, and of the other state of the room on screen: drafts, scroll positions, joins and typing.
import { create } from '@bufbuild/protobuf';
import { expect, test } from 'vitest';

import { MessageSchema } from '../src/gen/parley/v1/api_pb';
import { newerCopy } from '../src/model/common/message_versions';
import { bodies, statuses, until } from './fake_browser';
import { loaded, TeamFixture } from './team_fixture';

test('a reply is sent once despite a lost response, and is in the room only if it was also sent there', async () => {
  const chat = new TeamFixture();
  const threadId = chat.post('topic');
  await chat.signIn();
  const room = await chat.open();
  const thread = await loaded(chat.tab.app.openThread(chat.peer, threadId));
  const inRoom = new Set<string>();
  const stop = room.messages.subscribe((messages) => messages.forEach(({ body }) => inRoom.add(body)));
  chat.cluster.node(0).responsesToLose = 1;
  thread.send('only here');
  thread.alsoToRoom.value = true;
  thread.send('for all');
  thread.send('here again');
  await until(() => statuses(thread).filter((status) => status === 'committed').length === 3);
  await until(() => room.messages.value[0]?.thread?.replyCount === 3 && thread.isFollowing.value);
  stop();
  expect(chat.server.messages.map(({ body }) => body)).toEqual([
    'topic',
    'only here',
    'for all',
    'here again',
  ]);
  expect(bodies(thread)).toEqual(['topic', 'only here', 'for all', 'here again']);
  expect([...inRoom]).toEqual(['topic', 'for all']);
  expect([thread.messages.value[2]?.replyTo, room.messages.value[1]?.threadId]).toEqual([
    undefined,
    threadId,
  ]);
  expect(chat.row.lastLine).toBe('for all');
});

test('a queued reply is still sent to its thread after a reload', async () => {
  const chat = new TeamFixture();
  const threadId = chat.post('topic');
  await chat.signIn();
  const thread = await loaded(chat.tab.app.openThread(chat.peer, threadId));
  chat.cluster.change(() => chat.cluster.nodes.forEach((node) => (node.state = 'down')));
  chat.browser.setOnline(false);
  thread.send('later');
  await until(() => statuses(thread)[1] === 'queued');
  chat.tab.close();
  chat.cluster.change(() => chat.cluster.nodes.forEach((node) => (node.state = 'up')));
  chat.browser.setOnline(true);
  chat.openTab();
  await until(() => chat.server.messages.length === 2);
  expect(chat.server.messages[1]?.details).toMatchObject({ threadId, threadOnly: true });
});

test("a thread's summary and unread replies are live, and do not count in the room", async () => {
  const chat = new TeamFixture();
  const threadId = chat.post('my topic', {}, 'alice');
  await chat.signIn();
  const room = await chat.open();
  const replies = [chat.post('one', { threadId }), chat.post('two', { threadId }, 'carol')];
  chat.server.edit(replies[1]!, 'two, edited');
  await until(() => room.messages.value[0]?.thread?.lastReply?.text === 'two, edited');
  await until(() => chat.team.activity.unreadReplies(threadId) === 2);
  expect(room.messages.value[0]?.thread).toMatchObject({ replyCount: 2, participantIds: [102n, 103n] });
  expect([chat.row.unread, chat.row.forMe, chat.row.lastLine]).toEqual([0, 1, 'my topic']);
  expect(await chat.team.messages.locate(replies[0]!)).toEqual({
    ok: true,
    value: { peer: chat.peer, threadId, isPreview: false },
  });

  const thread = await loaded(chat.tab.app.openThread(chat.peer, threadId));
  expect(thread.messages.value.map(({ unread }) => unread)).toEqual([false, true, true]);
  thread.markSeen(replies);
  await until(() => chat.stored.unreadItems.length === 0);
  expect([chat.row.forMe, chat.stored.readUpTo]).toEqual([0, undefined]);
  await thread.setFollowing(false);
  expect(thread.isFollowing.value).toBe(false);
});

test('a read position that is still waiting does not undo an unread mark from another tab', async () => {
  const chat = new TeamFixture();
  const threadId = chat.post('my topic', {}, 'alice');
  const replies = ['one', 'two', 'three'].map((body) => chat.post(body, { threadId }));
  await chat.signIn();
  const other = chat.openTab();
  await until(() => other.app.team.value?.activity.unreadReplies(threadId) === 3);
  const thread = await loaded(chat.tab.app.openThread(chat.peer, threadId));
  // The first position is sent promptly. The second then has to wait for a few seconds.
  thread.markSeen(replies.slice(0, 2));
  await until(() => other.app.team.value?.activity.unreadReplies(threadId) === 1);
  thread.markSeen(replies);
  const inOtherTab = await loaded(other.app.openThread(chat.peer, threadId));
  expect(await inOtherTab.markUnread(replies[1]!)).toMatchObject({ ok: true });
  await until(() => chat.team.activity.unreadReplies(threadId) === 2);
});

test('an unread mark in another conversation keeps the waiting read position of a thread', async () => {
  const chat = new TeamFixture();
  const threadId = chat.post('my topic', {}, 'alice');
  const first = chat.post('one', { threadId });
  const otherRoomId = chat.server.addRoom('other');
  const elsewhere = chat.server.post('bob', otherRoomId, 'unrelated');
  const second = chat.post('two', { threadId });
  await chat.signIn();
  const other = chat.openTab();
  const unreadInOtherTab = () => other.app.team.value?.activity.unreadReplies(threadId);
  await until(() => unreadInOtherTab() === 2);
  const thread = await loaded(chat.tab.app.openThread(chat.peer, threadId));
  thread.markSeen([first]);
  await until(() => unreadInOtherTab() === 1);
  thread.markSeen([first, second]);
  const otherRoom = await loaded(other.app.open({ name: '#other', conversationId: otherRoomId }));
  expect(await otherRoom.markUnread(elsewhere)).toMatchObject({ ok: true });
  await until(() => unreadInOtherTab() === 0);
});

test('a long thread opens at its first message or at a mention, which leaves the skipped replies unread', async () => {
  const chat = new TeamFixture();
  const threadId = chat.post('my topic', {}, 'alice');
  const ids = Array.from({ length: 100 }, (_, at) =>
    chat.post(at % 49 === 1 ? '@alice' : 'reply', { threadId }),
  );
  await chat.signIn();
  const open = (at: bigint) => loaded(chat.tab.app.openThread(chat.peer, threadId, { at, isActivity: true }));
  const atFirst = await open(threadId);
  expect([atFirst.start.value?.kind, bodies(atFirst)[0]]).toEqual(['message', 'my topic']);
  (await open(ids[50]!)).markSeen(ids.slice(48, 53));
  await until(() => !chat.stored.unreadItems.includes(ids[50]!));
  expect(chat.team.activity.unreadReplies(threadId)).toBe(100);
  // A jump from Activity marks the thread as read up to the jump's target, but only if all earlier unread
  // replies are on screen. The previous jump left earlier replies off screen, so the count stayed at 100.
  // The next jump goes to the second reply and shows the first four, so it marks two replies as read.
  (await open(ids[1]!)).markSeen(ids.slice(0, 4));
  await until(() => chat.team.activity.unreadReplies(threadId) === 98);
});

test('the newer text and the newer summary of a first message both survive, in any order', () => {
  const copy = (version: bigint, lastReplyId: bigint) =>
    create(MessageSchema, { id: 1n, details: { version, thread: { lastReplyId } } });
  for (const merged of [newerCopy(copy(0n, 9n), copy(5n, 3n)), newerCopy(copy(5n, 3n), copy(0n, 9n))])
    expect(merged.details).toMatchObject({ version: 5n, thread: { lastReplyId: 9n } });
});

test('the draft, reply target and edit survive a reload, and a deleted target is dropped', async () => {
  const chat = new TeamFixture();
  const [asked, own] = [chat.post('question'), chat.post('typo', {}, 'alice')];
  await chat.signIn();
  const before = await chat.open();
  const target = { messageId: asked, sender: 'bob', senderId: 102n, text: 'question' };
  before.draft.value = 'half';
  before.replyTarget.value = target;
  before.editing.value = { messageId: own, text: 'fixed' };
  chat.tab.app.openThread(chat.peer, asked).draft.value = 'in the thread';
  chat.tab.close();
  chat.tab = chat.openTab();
  await chat.tab.isLive();
  const { draft, replyTarget, editing } = await chat.open();
  expect([draft.value, replyTarget.value, editing.value]).toEqual(['half', target, before.editing.value]);
  expect([chat.row.hasDraft, chat.tab.app.openThread(chat.peer, asked).draft.value]).toEqual([
    true,
    'in the thread',
  ]);
  chat.server.edit(asked, '');
  await until(() => replyTarget.value === null);
  draft.value = '';
  expect(chat.row.hasDraft).toBe(false);
});

test('a room reopens at its scroll anchor, and a reload keeps the same message objects', async () => {
  const chat = new TeamFixture();
  const ids = Array.from({ length: 200 }, (_, at) => chat.post(String(at), {}, 'alice'));
  await chat.signIn();
  const before = await chat.open();
  expect(bodies(before)).toHaveLength(40);
  const anchor = { messageId: ids[50]!, offset_px: -7 };
  before.close();
  before.saveScrollAnchor(anchor);
  const timeline = await chat.open();
  expect([timeline.start.value, timeline.isReadingPaused.value]).toEqual([{ kind: 'anchor', anchor }, false]);
  expect(bodies(timeline)).toContain('50');
  await timeline.jumpToNewest();
  const last = timeline.messages.value.at(-1);
  chat.cluster.change(() => {
    chat.cluster.node(0).state = 'down';
    chat.post('missed');
    chat.cluster.horizon = chat.cluster.position;
  });
  await until(() => bodies(timeline).at(-1) === 'missed');
  expect(timeline.messages.value.at(-2)).toBe(last);
});

test('a jump to a date finds the first message from then on, or else the last one', async () => {
  const chat = new TeamFixture();
  const ids = Array.from({ length: 200 }, (_, at) => chat.post(String(at), {}, 'alice'));
  for (const [at, { sentAt }] of chat.server.messages.entries()) sentAt!.seconds = BigInt(1_000 + 10 * at);
  await chat.signIn();
  const timeline = await chat.open();
  expect(await timeline.jumpToDate(new Date(1_295_000))).toEqual({ ok: true, value: ids[30] });
  expect(bodies(timeline)).toContain('30');
  expect(await timeline.jumpToDate(new Date())).toEqual({ ok: true, value: ids[199] });
});

test('joins and typing appear live in every tab, and typing is reported sparingly', async () => {
  const chat = new TeamFixture();
  const threadId = chat.post('topic');
  await chat.signIn();
  const follower = chat.openTab();
  await follower.isLive();
  const room = await loaded(follower.app.open(chat.peer));
  const thread = await loaded(follower.app.openThread(chat.peer, threadId));
  const position = chat.server.join(chat.roomId, [103n]);
  chat.cluster.typeBy('bob', chat.roomId);
  chat.cluster.typeBy('carol', chat.roomId, threadId);
  await until(() => thread.typing.value.length > 0 && room.joins.value.length > 0);
  expect([room.typing.value, thread.typing.value]).toEqual([[102n], [103n]]);
  expect(room.joins.value).toMatchObject([{ position, accountIds: [103n], count: 1 }]);
  chat.post('done');
  await until(() => bodies(room).includes('done'));
  expect(room.typing.value).toEqual([]);
  for (let key = 0; key < 10; ++key) room.reportTyping();
  room.send('hello');
  await until(() => statuses(room).includes('committed'));
  expect(chat.calls('sendTyping')).toBe(1);
});
