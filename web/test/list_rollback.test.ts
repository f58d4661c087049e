// Tests that neither a response from a lagging node nor a late event rolls a list back, and that the lists
// accept the lower positions of a restored cluster. The lists use a real EventFeed. The tests choose its
// events and the position of every response.
import { create, type MessageInitShape } from '@bufbuild/protobuf';
import { signal } from '@preact/signals';
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';

import type { FailoverCaller } from '../src/api/failover_caller';
import * as api from '../src/gen/parley/v1/api_pb';
import { Profiles } from '../src/model/accounts/profiles_and_presence';
import { ActivityPages } from '../src/model/activity/activity_pages';
import { DirectReplies } from '../src/model/activity/direct_replies';
import { StoredPreferences, type PreferencesContext } from '../src/model/activity/preferences';
import type { Platform } from '../src/model/browser/platform';
import type { ClusterReader, LoadResult } from '../src/model/common/cluster_reader';
import { EventFeed, type FeedHandler } from '../src/model/connection/event_feed';
import type { TabGroup } from '../src/model/connection/leader_tab_election';
import { Conversations } from '../src/model/conversations/conversation_list';
import { DirectUnreadCounts } from '../src/model/conversations/direct_unread_counts';
import { RoomList } from '../src/model/rooms/room_list';
import { openStore, type Store } from '../src/model/storage/store';
import type { FakeEvent } from './fake_team';

const account = 1n;
const conversationId = 7n;
const caller = {} as unknown as FailoverCaller;

let feed: EventFeed;
let store: Store;
let lifetime: AbortSignal;
let clusterId: string;
let response: unknown; // Every read returns this value.
let onEvent: (event: api.WatchResponse) => void;

const reader = {
  read: () => Promise.resolve(response),
  readAllPages: () => Promise.resolve([response]),
} as unknown as ClusterReader;

beforeEach(async () => {
  store = await openStore(undefined);
  vi.useFakeTimers();
  const ignore = () => undefined;
  const platform = { onOnlineChange: () => ignore, isOnline: () => true } as unknown as Platform;
  // The tab is not the leader tab, so the feed opens no stream.
  const tabs = { listen: ignore, post: ignore, isLeader: signal(false) } as unknown as TabGroup;
  const handler = { onEvent: (event: api.WatchResponse) => onEvent(event), reload: ignore };
  feed = new EventFeed(platform, caller, tabs, handler as unknown as FeedHandler, ignore);
  clusterId = 'cluster-1';
  feed.startAt(100n, clusterId);
  const closed = new AbortController();
  lifetime = closed.signal;
  return () => {
    closed.abort();
    feed.close();
    vi.useRealTimers();
  };
});

const asOf = (position: bigint) => ({ position, clusterId });
const advanceTime = () => vi.advanceTimersByTimeAsync(5_000);

function receive(position: bigint, event: FakeEvent): void {
  feed.onResponse(create(api.WatchResponseSchema, { position, event }), position - 1n);
}

function messageOf(id: bigint, more: MessageInitShape<typeof api.MessageSchema> = {}): api.Message {
  const fields = { id, conversationId, senderId: 2n, sender: 'bob', recipientId: account };
  return create(api.MessageSchema, { ...fields, body: id.toString(), ...(more as object) });
}

// A list that shows one conversation.
interface TestedList {
  // Loads a response from `position`, in which the conversation has unread messages with the given ids.
  load(position: bigint, ids: readonly bigint[]): Promise<LoadResult>;
  receiveMessage(id: bigint): void;
  expectMessages(ids: readonly bigint[]): void;
}

function openConversations(): TestedList & { readonly list: Conversations } {
  const rest = { unread: () => new Map<bigint, number>(), entries: () => [], onIncomplete: () => undefined };
  const list = new Conversations({ reader, feed, store, account, ...rest });
  onTestFinished(() => list.close());
  onEvent = (event) => list.apply(event);
  return {
    list,
    load(position, ids) {
      const conversations = [{ id: conversationId, peer: 'bob', lastMessage: messageOf(ids.at(-1)!) }];
      response = create(api.ListConversationsResponseSchema, { conversations, asOf: asOf(position) });
      return list.load();
    },
    receiveMessage: (id) => receive(id, { case: 'message', value: messageOf(id) }),
    expectMessages: (ids) => expect(list.rows.value[0]!.lastLine).toBe(String(ids.at(-1))),
  };
}

function openUnreadCounts(): TestedList {
  const list = new DirectUnreadCounts(reader, account, feed, store);
  onTestFinished(() => list.close());
  onEvent = (event) => list.apply(event);
  return {
    load(position, ids) {
      const counts = [{ conversationId, unreadCount: ids.length }];
      response = create(api.GetUnreadCountsResponseSchema, { counts, asOf: asOf(position) });
      return list.load();
    },
    receiveMessage: (id) => receive(id, { case: 'message', value: messageOf(id) }),
    expectMessages: (ids) => expect(list.counts.value.get(conversationId)).toBe(ids.length),
  };
}

function openRooms(): TestedList {
  const rest = { entries: () => [], localReadPositions: () => new Map<bigint, bigint>() };
  const list = new RoomList({ reader, feed, store, account, ...rest });
  onTestFinished(() => list.close());
  onEvent = (event) => list.apply(event);
  return {
    load(position, ids) {
      const seat = { unreadCount: ids.length, lastMessage: { messageId: ids.at(-1)! } };
      const rooms = [{ id: conversationId, name: 'general', seat }];
      response = create(api.ListRoomsResponseSchema, { rooms, asOf: asOf(position) });
      return list.load();
    },
    receiveMessage: (id) =>
      receive(id, { case: 'message', value: messageOf(id, { roomId: conversationId }) }),
    expectMessages: (ids) => expect(list.rows.value[0]!.unread).toBe(ids.length),
  };
}

describe.each([
  { name: 'the conversation list', open: openConversations },
  { name: 'the list of unread counts', open: openUnreadCounts },
  { name: 'the room list', open: openRooms },
])('$name', ({ open }) => {
  test('keeps an event that was applied after a gap and then discarded', async () => {
    const list = open();
    await list.load(100n, [90n]);
    feed.onResync(200n, clusterId);
    list.receiveMessage(201n);
    feed.onResync(300n, clusterId);
    const { isComplete } = await list.load(200n, [90n]);
    list.expectMessages([90n, 201n]);
    expect(isComplete).toBe(false);
    expect(await list.load(300n, [90n, 201n, 250n])).toMatchObject({ isComplete: true });
    list.expectMessages([90n, 201n, 250n]);
  });

  test('keeps a response that is ahead of the stream', async () => {
    const list = open();
    await list.load(110n, [90n, 108n]);
    const { isComplete } = await list.load(105n, [90n]);
    list.expectMessages([90n, 108n]);
    expect(isComplete).toBe(false);

    // The older response is usable once the stream has caught up.
    list.receiveMessage(108n);
    receive(110n, { case: 'heartbeat', value: { writable: true, asOf: { ageMs: 0 } } });
    expect(await list.load(105n, [90n])).toMatchObject({ isComplete: true });
    list.expectMessages([90n, 108n]);
  });

  test('ignores the late event of a message that a response shows as deleted', async () => {
    const list = open();
    await list.load(110n, [90n]);
    list.receiveMessage(105n);
    list.expectMessages([90n]);
  });

  test.each([false, true])('follows a restored cluster (loaded before the resync: %s)', async (isEarly) => {
    const list = open();
    await list.load(200n, [90n, 150n]);
    list.receiveMessage(201n);
    clusterId = 'cluster-2';
    if (isEarly) await list.load(120n, [90n]);
    feed.onResync(120n, clusterId);
    expect(await list.load(120n, [90n])).toMatchObject({ isComplete: true });
    list.expectMessages([90n]);
    list.receiveMessage(121n);
    list.expectMessages([90n, 121n]);
  });

  test('accepts a response from within a gap after a restore', async () => {
    const list = open();
    await list.load(200n, [90n]);
    list.receiveMessage(201n);
    clusterId = 'cluster-2';
    feed.onResync(120n, clusterId);
    await list.load(120n, [90n]);
    feed.onResync(150n, clusterId);
    await list.load(140n, [90n, 130n]);
    list.expectMessages([90n, 130n]);
  });

  test("does not get the old cluster's events if the feed starts again in a restored cluster", async () => {
    const list = open();
    await list.load(100n, [90n]);
    list.receiveMessage(201n);
    clusterId = 'cluster-2';
    feed.startAt(120n, clusterId);
    await list.load(120n, [90n]);
    list.expectMessages([90n]);
  });
});

test('the conversation list keeps a sent message whose event has not arrived', async () => {
  const conversations = openConversations();
  await conversations.load(100n, [90n]);
  conversations.list.addMessage(messageOf(106n));
  const { isComplete } = await conversations.load(105n, [90n]);
  conversations.expectMessages([90n, 106n]);
  expect(isComplete).toBe(false);
});

test('the conversation list keeps a further page that is ahead of the stream', async () => {
  const { list } = openConversations();
  const first = { id: 8n, peer: 'carol', lastMessage: messageOf(95n, { conversationId: 8n }) };
  const second = (last: bigint) => ({ id: conversationId, peer: 'bob', lastMessage: messageOf(last) });
  const schema = api.ListConversationsResponseSchema;
  response = create(schema, { conversations: [first], nextPageToken: 'next', asOf: asOf(100n) });
  await list.load();
  // Message 91 is deleted between the positions of the next two responses.
  response = create(schema, { conversations: [second(90n)], asOf: asOf(110n) });
  await list.loadMore();
  response = create(schema, { conversations: [first, second(91n)], asOf: asOf(105n) });
  expect(await list.load()).toMatchObject({ isComplete: false });
  expect(list.rows.value.map(({ lastLine }) => lastLine)).toEqual(['95', '90']);
});

describe('an activity list', () => {
  // Makes every read return one item for each element of `unread`.
  function respondWith(position: bigint, unread: readonly boolean[], nextPageToken = ''): void {
    const items = unread.map((each) => ({ unread: each }));
    response = create(api.ListActivityResponseSchema, { items, nextPageToken, asOf: asOf(position) });
  }

  // Opens a list whose first page has one read item and is from position 105.
  async function openActivity() {
    const pages = new ActivityPages({ reader, lifetime, unreadOnly: false, pageSize: 1 });
    respondWith(105n, [false], 'next');
    await pages.refetcher.request(105n);
    return { pages, unread: () => pages.loaded.value?.items.map(({ unread }) => unread) };
  }

  test('rejects a further page that is older than the first page, and loads it again', async () => {
    const { pages, unread } = await openActivity();
    respondWith(100n, [true]);
    void pages.loadMore();
    await advanceTime();
    expect(unread()).toEqual([false]);
    respondWith(105n, [false, false]);
    await advanceTime();
    expect(unread()).toEqual([false, false]);
  });

  test('keeps a further page that is newer than a reload', async () => {
    const { pages, unread } = await openActivity();
    respondWith(110n, [false]);
    await pages.loadMore();
    respondWith(107n, [false, true]);
    void pages.refetcher.request(107n);
    await advanceTime();
    expect(unread()).toEqual([false, false]);
  });
});

test.each(['during', 'after'])(
  'a message that a later page of unread counts includes counts once if its event arrives %s the load',
  async (when) => {
    const pages = [
      { asOf: asOf(100n), nextPageToken: 'more' },
      { asOf: asOf(101n), counts: [{ conversationId, unreadCount: 1 }] },
    ].map((page) => create(api.GetUnreadCountsResponseSchema, page));
    const pagedReader = { read: () => Promise.resolve(pages.shift()) } as unknown as ClusterReader;
    const list = new DirectUnreadCounts(pagedReader, account, feed, store);
    onEvent = (event) => list.apply(event);
    const receiveMessage = (id: bigint) => receive(id, { case: 'message', value: messageOf(id) });

    const loaded = list.load();
    if (when === 'after') await loaded;
    receiveMessage(101n);
    await loaded;
    expect(list.counts.value.get(conversationId)).toBe(1);
    receiveMessage(102n);
    expect(list.counts.value.get(conversationId)).toBe(2);
  },
);

test('the room list keeps an unread count that cannot be computed from an older response', async () => {
  const rooms = openRooms();
  await rooms.load(100n, [90n]);
  for (const id of [101n, 102n]) rooms.receiveMessage(id);
  receive(103n, { case: 'seatChanged', value: { roomId: conversationId, readUpTo: 101n } });
  rooms.expectMessages([102n]);
  await rooms.load(102n, [90n, 101n, 102n]);
  rooms.expectMessages([102n]);
});

function openDirectReplies() {
  const replies = new DirectReplies({ reader, account, feed, lifetime });
  onEvent = (event) => replies.apply(event);
  const respondWith = (position: bigint, ids: readonly bigint[]): void => {
    const messages = ids.map((id) => messageOf(id, { details: { threadId: 80n, threadOnly: true } }));
    response = create(api.ListMessagesResponseSchema, { messages, asOf: asOf(position) });
  };
  const shown = () => replies.byThread.value.get(80n)?.map(({ id }) => id);
  return { replies, respondWith, shown };
}

test('a direct reply stays read after its event is discarded, and the replies are loaded again', async () => {
  const { replies, respondWith, shown } = openDirectReplies();
  respondWith(100n, [90n, 91n]);
  replies.restart(100n);
  await advanceTime();
  receive(105n, { case: 'read', value: { messageIds: [90n] } });
  feed.onResync(200n, clusterId);
  respondWith(104n, [90n, 91n]);
  replies.restart(200n);
  await advanceTime();
  expect(shown()).toEqual([91n]);
  respondWith(200n, [91n, 150n]);
  await advanceTime();
  expect(shown()).toEqual([91n, 150n]);
});

test('a direct reply that is marked as unread during the reload after a restore becomes unread', async () => {
  const { replies, respondWith, shown } = openDirectReplies();
  respondWith(200n, []);
  replies.restart(200n);
  await advanceTime();
  clusterId = 'cluster-2';
  feed.onResync(120n, clusterId);
  respondWith(120n, []);
  replies.restart(120n);
  const kind = api.PersonalChangeKind.MARKED_UNREAD;
  receive(121n, { case: 'personalChange', value: { kind, conversationId, messageId: 90n } });
  await advanceTime();
  respondWith(121n, [90n]);
  await advanceTime();
  expect(shown()).toEqual([90n]);
});

test('the preferences keep a response that is ahead of the stream, but follow a restored cluster', async () => {
  const context = { caller, reader, store, account, lifetime };
  const preferences = new StoredPreferences(context as PreferencesContext);
  const loadSaved = async (position: bigint, savedMessageIds: bigint[]) => {
    response = create(api.GetPreferencesResponseSchema, { savedMessageIds, asOf: asOf(position) });
    preferences.restart(100n);
    await advanceTime();
    return [...preferences.saved.ids.value];
  };
  expect(await loadSaved(110n, [90n])).toEqual([90n]);
  expect(await loadSaved(105n, [])).toEqual([90n]);
  clusterId = 'cluster-2';
  expect(await loadSaved(105n, [])).toEqual([]);
});

test('the profiles follow a restored cluster', () => {
  const profiles = new Profiles(caller, reader, store, account, () => undefined);
  onTestFinished(() => profiles.close());
  const loadName = (position: bigint, name: string) => {
    const profile = create(api.ProfileSchema, { accountId: 2n, name });
    profiles.recordAll([profile], create(api.AsOfSchema, asOf(position)));
    return profiles.profile(2n)?.name;
  };
  expect(loadName(200n, 'robert')).toBe('robert');
  expect(loadName(120n, 'bob')).toBe('robert');
  clusterId = 'cluster-2';
  expect(loadName(120n, 'bob')).toBe('bob');
});
