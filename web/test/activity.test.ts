// Tests of activity items, of what marks them as read, and of unread counts and preferences.
import { expect, test } from 'vitest';

import { isQuietAt } from '../src/model/activity/preferences';
import { bodies, until } from './fake_browser';
import { TeamFixture } from './team_fixture';

const postMany = (chat: TeamFixture, count: number, body = (at: number) => String(at)): bigint[] =>
  Array.from({ length: count }, (_, at) => chat.post(body(at)));

test('mentions, replies and edits count in the title, and chatter and deleted mentions do not', async () => {
  const chat = new TeamFixture();
  await chat.signIn();
  const question = chat.post('Where?', {}, 'alice');
  const [chatter, mention] = [chat.post('hello'), chat.post('@alice look')];
  chat.post('Here', { replyTo: question });
  await until(() => chat.tab.app.totalUnread.value === 2);
  expect([chat.row.unread, chat.row.forMe, chat.row.room?.mentions]).toEqual([3, 2, 2]);
  chat.server.edit(chatter, 'hello @alice');
  await until(() => chat.row.forMe === 3);
  chat.server.edit(mention, '');
  await until(() => chat.tab.app.totalUnread.value === 2);
});

test('the quote in a reply item follows an edit and a deletion of the quoted message', async () => {
  const chat = new TeamFixture();
  const question = chat.post('Where?', {}, 'alice');
  chat.post('Here', { replyTo: question });
  await chat.signIn();
  const list = chat.team.activity.list(false);
  const quote = () => list.items.value[0]?.message.replyTo?.text;
  await until(() => quote() === 'Where?', 'the reply item');
  chat.server.edit(question, 'When?');
  await until(() => quote() === 'When?', 'the edited quote');
  chat.server.edit(question, '');
  await until(() => quote() === '', 'the deleted quote');
});

test('chatter and replies in other threads cause no reload of the activity', async () => {
  const chat = new TeamFixture();
  const threadId = chat.post('a topic');
  chat.post('@alice');
  await chat.signIn();
  const before = chat.calls('listActivity');
  for (let at = 0; at < 20; ++at) chat.post('chatter', at % 2 === 0 ? { threadId } : {}, 'carol');
  await until(() => chat.row.unread === 12 && chat.calls('getThread') === 1);
  chat.post('@alice again');
  await until(() => chat.row.forMe === 2);
  expect([chat.calls('listActivity') - before, chat.calls('getThread')]).toEqual([1, 1]);
});

test('a list loads in pages, stays current through a failover and a resync, and can all be marked', async () => {
  const chat = new TeamFixture();
  const ids = postMany(chat, 35, (at) => `@alice ${String(at)}`);
  await chat.signIn();
  const list = chat.team.activity.list(false);
  await until(() => list.isLoaded.value);
  expect([list.items.value.length, list.hasMore.value]).toEqual([30, true]);
  await list.loadMore();
  const oldest = list.items.value.at(-1);
  expect([oldest?.message.id, oldest?.peer, list.hasMore.value]).toEqual([ids[0], chat.peer, false]);
  chat.cluster.change(() => {
    chat.cluster.node(0).state = 'down';
    chat.post('@alice missed');
    chat.cluster.horizon = chat.cluster.position;
  });
  await until(() => list.items.value.length === 36 && chat.team.activity.unreadCount.value === 36);
  expect(list.items.value.at(-1)).toBe(oldest);
  expect(await chat.team.activity.markAllRead()).toMatchObject({ ok: true });
  expect([chat.stored.unreadItems, list.items.value.some(({ unread }) => unread)]).toEqual([[], false]);
});

test("an item becomes read when its message is seen, and not when the room's position passes it", async () => {
  const chat = new TeamFixture();
  const ids = postMany(chat, 10, (at) => (at === 2 || at === 5 ? '@alice' : 'chatter'));
  await chat.signIn();
  const timeline = await chat.open();
  expect(timeline.unreadMentions.value).toEqual([{ messageId: ids[2] }, { messageId: ids[5] }]);
  timeline.markSeen(ids.slice(5));
  expect(chat.row.forMe).toBe(1);
  await until(() => chat.stored.readUpTo === ids[9] && chat.stored.unreadItems.length === 1);
  expect(timeline.messages.value[2]).toMatchObject({ unread: false, unreadActivity: true });
  expect([chat.stored.unreadItems, chat.row.forMe]).toEqual([[ids[2]], 1]);
});

test('a timeline opens at an old message, and marks only the opened item until the user scrolls', async () => {
  const chat = new TeamFixture();
  const ids = postMany(chat, 300, (at) => (at === 100 || at === 101 ? `@alice ${String(at)}` : String(at)));
  await chat.signIn();
  const visible = ids.slice(98, 104);
  const byLink = await chat.open({ at: ids[100]! });
  expect(byLink.start.value).toEqual({ kind: 'message', messageId: ids[100] });
  expect([bodies(byLink)[0], bodies(byLink).length]).toEqual(['80', 41]);
  byLink.markSeen(visible);
  expect([chat.row.unread, chat.row.forMe]).toEqual([300, 2]);
  byLink.close();

  const timeline = await chat.open({ at: ids[100]!, isActivity: true });
  timeline.markSeen(visible);
  await until(() => chat.stored.unreadItems.length === 1);
  expect(chat.stored).toEqual({ readUpTo: undefined, unreadItems: [ids[101]] });
  await timeline.jumpToFirstUnread();
  expect([bodies(timeline)[0], timeline.isReadingPaused.value]).toEqual(['0', false]);
  await timeline.jumpTo(ids[101]!);
  timeline.resumeReading();
  timeline.markSeen(visible);
  await until(() => chat.stored.readUpTo === ids[103] && chat.stored.unreadItems.length === 0);
});

test('a jump to the first unread message does not resume reading if the unread messages cannot be loaded', async () => {
  const chat = new TeamFixture();
  const ids = postMany(chat, 300);
  await chat.signIn();
  const timeline = await chat.open({ at: ids[290]! });
  chat.cluster.onCall = (_, name) =>
    name === 'listMessages' ? Promise.reject(new TypeError('fetch failed')) : undefined;
  expect(await timeline.jumpToFirstUnread()).toBe(false);
  expect(timeline.isReadingPaused.value).toBe(true);

  chat.cluster.onCall = undefined;
  await until(() => timeline.error.value === null);
  await timeline.jumpToFirstUnread();
  expect([bodies(timeline)[0], timeline.isReadingPaused.value]).toEqual(['0', false]);
});

test('a link to a missing message opens the newest messages and says why', async () => {
  const chat = new TeamFixture();
  postMany(chat, 100);
  await chat.signIn();
  const timeline = await chat.open({ at: 5n });
  expect(timeline.start.value).toMatchObject({ kind: 'default', problem: expect.any(String) as string });
  expect(bodies(timeline).at(-1)).toBe('99');
});

test('a message that is marked as unread stays unread while the conversation is open', async () => {
  const chat = new TeamFixture();
  const ids = postMany(chat, 5, (at) => (at === 3 ? '@alice' : 'chatter'));
  await chat.signIn();
  const timeline = await chat.open();
  timeline.markSeen(ids);
  expect(await timeline.markUnread(ids[3]!)).toMatchObject({ ok: true });
  await until(() => chat.row.unread === 2 && chat.row.forMe === 1);
  timeline.resumeReading();
  timeline.markSeen(ids);
  expect([chat.row.unread, chat.row.forMe]).toEqual([2, 1]);
  expect(timeline.firstUnreadKey.value).toBe(timeline.messages.value[3]?.key);
  timeline.close();
  (await chat.open()).markSeen(ids);
  await until(() => chat.stored.readUpTo === ids[4] && chat.stored.unreadItems.length === 0);
});

test('waiting read marks are sent before an unread mark, even if the last heartbeat said read-only', async () => {
  const chat = new TeamFixture();
  const ids = postMany(chat, 5, (at) => (at === 1 ? '@alice' : 'chatter'));
  await chat.signIn();
  const timeline = await chat.open();
  chat.cluster.change(() => {
    for (const node of chat.cluster.nodes) node.reportedWritable = false;
  });
  await until(() => chat.tab.app.connection.value.kind === 'read_only');
  timeline.markSeen(ids);
  expect(await timeline.markUnread(ids[3]!)).toMatchObject({ ok: true });
  expect(chat.stored).toEqual({ readUpTo: ids[3]! - 1n, unreadItems: [] });
});

test('a read position that is still waiting is sent when the user logs out', async () => {
  const chat = new TeamFixture();
  const ids = postMany(chat, 2);
  await chat.signIn();
  (await chat.open()).markSeen(ids);
  await chat.tab.app.logOut();
  expect(chat.stored.readUpTo).toBe(ids[1]);
});

test('levels, favorites and saved messages reach the other tabs, and "nothing" leaves the title', async () => {
  const chat = new TeamFixture();
  const groupId = chat.server.addRoom('group-1', { group: true, groupAccountIds: [101n, 102n, 103n] });
  const mention = chat.post('@alice');
  chat.server.post('bob', groupId, 'hello');
  const { conversationId } = chat.cluster.sendFrom('carol', 'alice', 'hello');
  await chat.signIn();
  const other = chat.openTab();
  await until(() => other.app.totalUnread.value === 3);
  const group = other.row('#group-1');
  expect(group).toMatchObject({ group: [102n, 103n], level: 'all', forMe: 1 });
  const { preferences, saved } = chat.team;
  await Promise.all([
    preferences.setLevel(chat.roomId, 'nothing'),
    preferences.setLevel(conversationId, 'nothing'),
    preferences.setFavorite(chat.roomId, true),
    saved.set(mention, true),
  ]);
  await until(() => other.app.totalUnread.value === 1 && other.app.team.value!.saved.ids.value.has(mention));
  await until(() => other.row('#general')!.favorite);
  expect(other.row('#general')).toMatchObject({ level: 'nothing', unread: 0 });
  expect(other.row('#group-1')).toBe(group);
  expect(await saved.list('')).toMatchObject({ value: { items: [{ value: { message: { id: mention } } }] } });
});

test('an unread direct conversation beyond the first page is in the list', async () => {
  const chat = new TeamFixture();
  chat.cluster.sendFrom('bob', 'alice', 'long ago');
  for (let at = 0; at < 60; ++at)
    chat.cluster.sendFrom('alice', chat.cluster.addPerson(`person${String(at)}`).name, 'hello');
  await chat.signIn();
  await until(() => chat.tab.row('bob')?.forMe === 1);
});

test('before the upgrade there is no activity, and direct messages still count', async () => {
  const chat = new TeamFixture();
  chat.cluster.hasRooms = false;
  chat.cluster.sendFrom('bob', 'alice', 'hello');
  await chat.signIn();
  await until(() => !chat.team.activity.isAvailable.value);
  expect(chat.tab.app.totalUnread.value).toBe(1);
});

test('quiet hours follow their time zone, and may include midnight', () => {
  const night = { startMinute: 22 * 60, endMinute: 7 * 60, timeZone: 'Asia/Tokyo' };
  const quiet = (hours: typeof night) =>
    ['12:59', '13:00', '15:30', '21:59', '22:00'].map((utc) =>
      isQuietAt(new Date(`2025-01-01T${utc}Z`), hours),
    );
  expect(quiet(night)).toEqual([false, true, true, true, false]);
  expect(quiet({ ...night, startMinute: 0, endMinute: 60 })).toEqual([false, false, true, false, false]);
  const noon = { startMinute: 720, endMinute: 721, timeZone: 'No/Where' };
  expect(isQuietAt(new Date(2025, 0, 1, 12), noon)).toBe(true);
});
