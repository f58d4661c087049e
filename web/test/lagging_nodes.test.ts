// Tests of responses from lagging nodes. Such a response must not roll back newer data, and what it lacks
// must be loaded later.
import { create, type MessageInitShape } from '@bufbuild/protobuf';
import { Code } from '@connectrpc/connect';
import { signal } from '@preact/signals';
import { afterEach, beforeEach, expect, test } from 'vitest';

import {
  GetUnreadCountsResponseSchema,
  ListConversationsResponseSchema,
  ListMessagesResponseSchema,
  MessageDetailsSchema,
  MessageSchema,
  PersonalChangeKind,
  WatchResponseSchema,
  type Message,
  type WatchResponse,
} from '../src/gen/parley/v1/api_pb';
import type { ClusterReader } from '../src/model/common/cluster_reader';
import { TextChanges } from '../src/model/common/text_changes';
import { Conversations } from '../src/model/conversations/conversation_list';
import { DirectUnreadCounts } from '../src/model/conversations/direct_unread_counts';
import { Drafts } from '../src/model/messages/drafts';
import { ConversationTimeline, type TimelineContext } from '../src/model/messages/timeline';
import { openStore } from '../src/model/storage/store';
import { asInstanceOf, bodies, FakeBrowser, until, type Tab } from './fake_browser';
import { FakeCluster, refusal } from './fake_cluster';

let cluster: FakeCluster;
let browser: FakeBrowser;
let tab: Tab;

// The first node is up to date. The second will lag.
beforeEach(() => {
  cluster = new FakeCluster(2);
  for (const name of ['alice', 'bob']) cluster.addPerson(name);
  browser = FakeBrowser.of(cluster);
  tab = browser.openTab();
});
afterEach(() => {
  tab.close();
});

const signIn = async (): Promise<void> => {
  await tab.signIn('alice');
  await until(() => browser.knownNodes === 2 && cluster.streams.get(cluster.node(0).origin) === 1);
};
// Kills the up-to-date node, so that the tab switches to the lagging node. That node then has no majority,
// and serves only stale reads.
const failOverToLaggingNode = (): void => {
  cluster.change(() => {
    for (const node of cluster.nodes) node.writable = false;
    cluster.node(0).state = 'down';
    cluster.node(1).state = 'up';
  });
};
const heal = (): void => {
  cluster.change(() => {
    for (const node of cluster.nodes)
      Object.assign(node, { writable: true, state: 'up', appliedTo: undefined });
  });
};
// Kills both nodes, and adds a message with `body` to the fake cluster while the tab is disconnected. Also
// moves the cluster's `horizon` to that message, so that no watch can resume from an earlier position. The
// tab's watch therefore gets a resync when the test brings a node back.
const cutTheStream = async (body: string): Promise<void> => {
  cluster.change(() => {
    for (const node of cluster.nodes) node.state = 'down';
  });
  await until(() => tab.app.connection.value.kind === 'reconnecting');
  cluster.horizon = cluster.sendFrom('bob', 'alice', body).id;
};
// Records the sequence of distinct values that `read` returns.
const valuesOf = <T>(read: () => T, source: { subscribe(changed: () => void): () => void }): T[] => {
  const values: T[] = [];
  source.subscribe(() => {
    if (values.at(-1) !== read()) values.push(read());
  });
  return values;
};

test('an open conversation keeps the messages from events when an older response follows a resync', async () => {
  await signIn();
  const timeline = await tab.open('bob');
  const [, two] = ['one', 'two', 'three'].map((body) => cluster.sendFrom('bob', 'alice', body));
  await until(() => bodies(timeline).length === 3);
  const shown = valuesOf(() => bodies(timeline).join(), timeline.messages);
  cluster.node(1).appliedTo = two!.id;
  await cutTheStream('four');
  let wasLeft = false;
  cluster.onCall = (_, name) => {
    // Fail over just as the tab reloads the messages. After a resync, the tab first reloads the unread counts
    // and the lists of conversations and rooms, so those counts and lists still come from the up-to-date
    // node.
    if (name === 'listMessages' && !wasLeft) {
      wasLeft = true;
      failOverToLaggingNode();
    }
    return undefined;
  };
  const stale = cluster.node(1).staleReads;
  cluster.change(() => {
    cluster.node(0).state = 'up';
  });
  await until(() => cluster.node(1).staleReads > stale);
  heal();
  await until(() => bodies(timeline).length === 4);
  expect(shown).toEqual(['one,two,three', 'one,two,three,four']);
});

test('the lists keep the changes from events when older responses follow a resync', async () => {
  await signIn();
  const [, two] = ['one', 'two', 'three'].map((body) => cluster.sendFrom('bob', 'alice', body));
  await until(() => tab.app.totalUnread.value === 3);
  const lines = valuesOf(() => tab.row('bob')?.lastLine, tab.app.conversations);
  const counts = valuesOf(() => tab.app.totalUnread.value, tab.app.totalUnread);
  cluster.node(1).appliedTo = two!.id;
  await cutTheStream('four');
  const lagging = cluster.node(1);
  const read = (): number => lagging.calls.filter((name) => name === 'listConversations').length;
  const before = read();
  cluster.change(() => {
    lagging.state = 'up';
  });
  // Give the tab time to process outdated responses. When the third ListConversations call starts, the
  // lagging node has answered at least two.
  await until(() => read() >= before + 3);
  heal();
  await until(() => tab.app.totalUnread.value === 4 && tab.row('bob')?.lastLine === 'four');
  expect([lines, counts]).toEqual([
    ['three', 'four'],
    [3, 4],
  ]);
});

test('a response from before a deletion leaves the lists unchanged, and is requested again', async () => {
  const [one, , three] = ['one', 'two', 'three'].map((body) => cluster.sendFrom('bob', 'alice', body));
  await signIn();
  const timeline = await tab.open('bob');
  // Node 1 lags from this position on, while the tab receives every later event from node 0.
  cluster.node(1).appliedTo = cluster.position;
  const lines = valuesOf(() => tab.row('bob')?.lastLine, tab.app.conversations);
  const counts = valuesOf(() => tab.app.totalUnread.value, tab.app.totalUnread);
  cluster.markReadBy('alice', [one!.id]);
  await until(() => tab.app.totalUnread.value === 2);
  const stop = timeline.messages.subscribe((messages) => {
    // Fail over when the deletion event has arrived, but before the reload that it triggers.
    if (messages.length === 2 && cluster.node(0).writable) failOverToLaggingNode();
  });
  cluster.deleteBy('alice', [three!.id]);
  await until(() => cluster.node(1).staleReads >= 2);
  stop();
  heal();
  await until(() => tab.app.totalUnread.value === 1 && tab.row('bob')?.lastLine === 'two');
  expect([lines, counts]).toEqual([
    ['three', 'two'],
    [3, 2, 1],
  ]);
});

test('a conversation that is loaded from a restored cluster before the resync drops the lost messages', async () => {
  cluster.sendFrom('bob', 'alice', 'kept');
  await signIn();
  const timeline = asInstanceOf(ConversationTimeline, await tab.open('bob'));
  const backup = cluster.position;
  cluster.position += 1_000n;
  cluster.sendFrom('bob', 'alice', 'lost');
  await until(() => bodies(timeline).includes('lost'));
  // The tab will start a new watch after the restore below. Hold back that watch, so that the tab's EventFeed
  // still has the events from before the restore when `timeline.refresh()` runs.
  let isHeld = true;
  cluster.onCall = (_, name) => (name === 'watch' ? until(() => !isHeld) : undefined);
  cluster.change(() => {
    for (const node of cluster.nodes) node.state = 'down';
  });
  await until(() => cluster.streamCount === 0);
  cluster.restoreTo(backup);
  heal();
  await timeline.refresh();
  cluster.sendFrom('bob', 'alice', 'new');
  isHeld = false;
  await until(() => bodies(timeline).includes('new'));
  expect(bodies(timeline)).toEqual(['kept', 'new']);
});

// Creates more conversations than fit on one page.
const manyConversations = (): string[] => {
  const names = Array.from({ length: 60 }, (_, at) => `person-${at.toString()}`);
  for (const name of names) {
    cluster.addPerson(name);
    for (const body of ['first', 'second']) cluster.sendFrom(name, 'alice', body);
  }
  // Mark the messages as read. Otherwise the model would load the second page by itself, because it keeps
  // loading pages until it has the conversations with unread messages.
  cluster.markReadBy(
    'alice',
    cluster.messages.map(({ id }) => id),
  );
  return names;
};
const secondOf = (name: string): bigint =>
  cluster.messages.find((message) => message.sender === name && message.body === 'second')!.id;

test('a further page of conversations from a lagging node is corrected when the cluster recovers', async () => {
  manyConversations();
  await signIn();
  await until(() => tab.app.hasMoreConversations.value && tab.row('person-5') === undefined);
  cluster.node(1).appliedTo = cluster.position;
  cluster.deleteBy('alice', [secondOf('person-5')]); // This conversation is not on the first page.
  cluster.sendFrom('person-59', 'alice', 'third');
  await until(() => tab.row('person-59')?.lastLine === 'third');
  failOverToLaggingNode();
  await until(() => tab.app.connection.value.kind === 'read_only');
  await tab.app.loadMoreConversations();
  expect([tab.app.conversations.value.length, tab.row('person-59')?.lastLine]).toEqual([60, 'third']);
  heal();
  await until(() => tab.row('person-5')?.lastLine === 'first');
  expect([tab.app.conversations.value.length, tab.row('person-59')?.lastLine]).toEqual([60, 'third']);
});

test('a further page of conversations is requested again after a failure', async () => {
  manyConversations();
  await signIn();
  await until(() => tab.app.hasMoreConversations.value);
  let reads = 0;
  // FailoverCaller does not retry this error, so the first read fails at once.
  cluster.onCall = (_, name) =>
    name === 'listConversations' && ++reads === 1
      ? Promise.reject(refusal(Code.FailedPrecondition, 'TEST_FAILURE'))
      : undefined;
  await Promise.all([tab.app.loadMoreConversations(), tab.app.loadMoreConversations()]);
  expect([reads, tab.app.conversations.value.length]).toEqual([2, 60]);
});

test('a reload of the list is repeated if loading a further page superseded it', async () => {
  manyConversations();
  await signIn();
  await until(() => tab.app.hasMoreConversations.value);
  let reads = 0;
  cluster.onCall = (_, name) =>
    name === 'listConversations' && ++reads === 1 ? until(() => reads > 1) : undefined;
  cluster.deleteBy('alice', [secondOf('person-59')]);
  await until(() => reads === 1);
  await tab.app.loadMoreConversations();
  await until(() => tab.row('person-59')?.lastLine === 'first' && tab.app.conversations.value.length === 60);
});

test('older messages from a lagging node are corrected when the cluster recovers', async () => {
  const all = Array.from({ length: 280 }, (_, at) => cluster.sendFrom('alice', 'bob', at.toString()));
  cluster.node(1).appliedTo = all[100]!.id;
  // The lagging node misses this deletion. The tab gets no event for it either, because its watch starts later.
  cluster.deleteBy('alice', [all[80]!.id]);
  await signIn();
  const timeline = await tab.open('bob');
  expect(bodies(timeline)[0]).toBe('240');
  cluster.deleteBy('alice', [all[90]!.id]); // The tab receives an event for this deletion.
  cluster.sendFrom('alice', 'bob', 'newest');
  await until(() => bodies(timeline).at(-1) === 'newest');
  const newest = valuesOf(() => bodies(timeline).slice(-41).join(), timeline.messages);
  failOverToLaggingNode();
  await until(() => tab.app.connection.value.kind === 'read_only');
  await timeline.loadOlder();
  expect(bodies(timeline).slice(-42, -40)).toEqual(['100', '240']);
  expect([bodies(timeline).includes('80'), bodies(timeline).includes('90')]).toEqual([true, false]);
  const stale = cluster.node(1).staleReads;
  await until(() => cluster.node(1).staleReads > stale); // The tab retries, but the node still lags.
  heal();
  await until(() => bodies(timeline).includes('239') && !bodies(timeline).includes('80'));
  while (timeline.hasOlder.value) await timeline.loadOlder();
  expect(bodies(timeline)).toEqual([
    ...all.map((_, at) => at.toString()).filter((body) => body !== '80' && body !== '90'),
    'newest',
  ]);
  expect(newest.length).toBe(1);
});

// Creates a fake EventFeed that has all events after position `known.from`, and a fake ClusterReader that
// returns `answer.value`.
const makeFakes = () => {
  const known = { from: 100n, lastDiscarded: 0n, events: [] as WatchResponse[] };
  const answer: { value: unknown } = { value: undefined };
  const feed = {
    clusterId: 'cluster-1',
    since: (position: bigint) => known.events.filter((event) => event.position > position),
    hasAllSince: (position: bigint) => position >= known.from,
    hasDiscardedSince: (position: bigint) => position < known.lastDiscarded,
    hasReached: (position: bigint) => position <= (known.events.at(-1)?.position ?? known.from),
  };
  return {
    feed,
    answer,
    reader: { read: () => Promise.resolve(answer.value) } as unknown as ClusterReader,
    event: (
      position: bigint,
      event: MessageInitShape<typeof WatchResponseSchema>['event'],
    ): WatchResponse => {
      const made = create(WatchResponseSchema, { position, ...(event ? { event } : {}) });
      known.events.push(made);
      return made;
    },
    resync: (position: bigint) => {
      known.lastDiscarded = known.events.at(-1)?.position ?? known.lastDiscarded;
      Object.assign(known, { from: position, events: [] });
    },
  };
};
const messageOf = (id: bigint): Message =>
  create(MessageSchema, {
    id,
    conversationId: 7n,
    senderId: 2n,
    sender: 'bob',
    recipientId: 1n,
    body: id.toString(),
  });

const openAlone = async () => {
  const fakes = makeFakes();
  const respondWith = (
    position: bigint,
    messages: readonly (bigint | Message)[],
    clusterId = 'cluster-1',
  ): void => {
    fakes.answer.value = create(ListMessagesResponseSchema, {
      messages: messages.map((each) => (typeof each === 'bigint' ? messageOf(each) : each)).reverse(),
      asOf: { position, clusterId },
    });
  };
  respondWith(100n, [90n]);
  const rest = {
    account: 1n,
    store: await openStore(undefined),
    outbox: { entries: signal([]), keys: new Map(), files: new Map() },
    conversations: { rows: signal([]), find: () => undefined },
    unread: () => new Map(),
    rooms: { membership: () => undefined },
    readState: { isEnabled: signal(true), flush: () => undefined },
    activity: { unreadMessages: signal(new Map()), unreadInDirectThreads: () => 0 },
    drafts: new Drafts({ get: () => null, set: () => undefined, onChange: () => () => undefined }, '1'),
    textChanges: new TextChanges(),
    trayOf: () => undefined,
    typing: { in: () => signal([]) },
    onClose: () => undefined,
  };
  const timeline = new ConversationTimeline({ ...fakes, ...rest } as unknown as TimelineContext, {
    name: 'bob',
    id: 2n,
    conversationId: 7n,
  });
  await timeline.refresh();
  const read = async (...response: Parameters<typeof respondWith>) => {
    respondWith(...response);
    await timeline.refresh();
    return timeline.messages.value.map(({ id }) => id);
  };
  return { timeline, read, ...fakes };
};

test('a conversation ignores a response that lacks a known event, but accepts one from within a gap', async () => {
  const { timeline, read, event, resync } = await openAlone();
  for (const id of [103n, 104n]) timeline.apply(event(id, { case: 'message', value: messageOf(id) }));
  timeline.apply(event(105n, { case: 'deleted', value: { messageIds: [103n] } }));
  resync(200n);
  timeline.apply(event(201n, { case: 'message', value: messageOf(201n) }));
  expect(await read(104n, [90n, 103n, 104n])).toEqual([90n, 104n, 201n]);
  expect(await read(150n, [90n, 104n, 120n])).toEqual([90n, 104n, 120n, 201n]);
  expect(await read(149n, [90n, 104n])).toEqual([90n, 104n, 120n, 201n]);
  expect(await read(200n, [90n, 120n, 180n])).toEqual([90n, 120n, 180n, 201n]);
  timeline.close();
});

test("a message confirmed by a send's response stays in the conversation until its event arrives", async () => {
  const { timeline, read, event } = await openAlone();
  timeline.addMessage(messageOf(106n));
  expect(await read(105n, [90n])).toEqual([90n, 106n]);
  timeline.apply(event(106n, { case: 'message', value: messageOf(106n) }));
  expect(await read(106n, [90n, 106n])).toEqual([90n, 106n]);
  timeline.close();
});

test('a message that was just sent stays when a response is older than the loaded messages', async () => {
  const { timeline, read } = await openAlone();
  timeline.addMessage(messageOf(106n));
  expect(await read(107n, [90n, 106n])).toEqual([90n, 106n]);
  expect(await read(105n, [90n])).toEqual([90n, 106n]);
  timeline.close();
});

test('a conversation keeps a response that is ahead of the stream', async () => {
  const { timeline, read } = await openAlone();
  // Message 103 is deleted between the positions of the two responses.
  expect(await read(110n, [90n])).toEqual([90n]);
  expect(await read(105n, [90n, 103n])).toEqual([90n]);
  timeline.close();
});

test('a conversation ignores the late event of a message that a response shows as deleted', async () => {
  const { timeline, read, event } = await openAlone();
  await read(110n, [90n]);
  timeline.apply(event(105n, { case: 'message', value: messageOf(105n) }));
  expect(bodies(timeline)).toEqual(['90']);
  timeline.close();
});

test('a late edit does not replace the newer text in a quote', async () => {
  const { timeline, read, event } = await openAlone();
  const details = create(MessageDetailsSchema, { replyTo: { messageId: 50n, text: 'second edit' } });
  await read(110n, [{ ...messageOf(90n), details }]);
  const message = { ...messageOf(50n), body: 'first edit' };
  timeline.apply(event(105n, { case: 'messageChanged', value: { message } }));
  expect(timeline.messages.value[0]).toMatchObject({ replyTo: { text: 'second edit' } });
  timeline.close();
});

test.each([
  { name: 'read', isRead: false, late: { case: 'read', value: { messageIds: [90n] as bigint[] } } },
  {
    name: '"Mark unread"',
    isRead: true,
    late: { case: 'personalChange', value: { kind: PersonalChangeKind.MARKED_UNREAD, messageId: 90n } },
  },
] as const)(
  'a late $name event does not replace the newer read state of a message',
  async ({ isRead, late }) => {
    const { timeline, read, event } = await openAlone();
    await read(110n, [{ ...messageOf(90n), read: isRead }]);
    timeline.apply(event(105n, late));
    expect(timeline.messages.value[0]).toMatchObject({ unread: !isRead });
    timeline.close();
  },
);

test('a conversation accepts the lower positions of a new cluster, and drops the old messages', async () => {
  const { timeline, read, event, resync, feed } = await openAlone();
  timeline.apply(event(103n, { case: 'message', value: messageOf(103n) }));
  feed.clusterId = 'cluster-2';
  resync(95n);
  expect(await read(95n, [90n], 'cluster-2')).toEqual([90n]);
  resync(98n);
  expect(await read(98n, [90n, 97n], 'cluster-2')).toEqual([90n, 97n]);
  timeline.close();
});

test('a conversation drops the join notices of the old cluster after a restore', async () => {
  const { timeline, read, answer } = await openAlone();
  const asOf = { position: 110n, clusterId: 'cluster-1' };
  answer.value = create(ListMessagesResponseSchema, { joins: [{ position: 105n }], asOf });
  await timeline.refresh();
  expect(timeline.joins.value).toHaveLength(1);
  await read(95n, [90n], 'cluster-2');
  expect(timeline.joins.value).toEqual([]);
  timeline.close();
});

test('the unread counts ignore a response that lacks a known event, but accept one from within a gap', async () => {
  const { feed, reader, answer, event, resync } = makeFakes();
  const unread = new DirectUnreadCounts(reader, 1n, feed, await openStore(undefined));
  const read = async (position: bigint, unreadCount: number) => {
    answer.value = create(GetUnreadCountsResponseSchema, {
      counts: [{ conversationId: 7n, unreadCount }],
      asOf: { position },
    });
    const { isComplete } = await unread.load();
    return [[...unread.counts.value.values()].reduce((sum, count) => sum + count, 0), isComplete];
  };
  const receive = (id: bigint): void => {
    unread.apply(event(id, { case: 'message', value: messageOf(id) }));
  };
  expect(await read(100n, 1)).toEqual([1, true]);
  receive(103n);
  // The new count cannot be computed from this event, so apply() returns true to request a reload.
  expect(unread.apply(event(104n, { case: 'read', value: { messageIds: [90n] } }))).toBe(true);
  expect(await read(103n, 2)).toEqual([2, false]);
  expect(await read(104n, 1)).toEqual([1, true]);
  for (const id of [105n, 106n]) receive(id);
  resync(200n);
  receive(201n);
  expect(await read(105n, 2)).toEqual([4, false]);
  expect(await read(150n, 4)).toEqual([5, false]);
  expect(await read(200n, 5)).toEqual([6, true]);
});

test('the conversation list ignores a response that lacks a known event, but accepts one from within a gap', async () => {
  const { feed, reader, answer, event, resync } = makeFakes();
  const none = { unread: () => new Map<bigint, number>(), entries: () => [], onIncomplete: () => undefined };
  const list = new Conversations({ reader, feed, store: await openStore(undefined), account: 1n, ...none });
  const read = async (position: bigint, last: bigint) => {
    answer.value = create(ListConversationsResponseSchema, {
      conversations: [{ id: 7n, peer: 'bob', lastMessage: messageOf(last) }],
      asOf: { position },
    });
    const { isComplete } = await list.load();
    return [list.rows.value[0]!.lastLine, isComplete];
  };
  expect(await read(100n, 90n)).toEqual(['90', true]);
  for (const id of [103n, 104n]) list.apply(event(id, { case: 'message', value: messageOf(id) }));
  resync(200n);
  expect(await read(103n, 103n)).toEqual(['104', false]);
  const other = create(MessageSchema, { ...messageOf(201n), conversationId: 5n });
  list.apply(event(201n, { case: 'message', value: other }));
  const bobs = async (...args: Parameters<typeof read>) => {
    const [, isWhole] = await read(...args);
    return [list.rows.value.find(({ id }) => id === 7n)!.lastLine, list.rows.value.length, isWhole];
  };
  expect(await bobs(150n, 140n)).toEqual(['140', 2, false]);
  expect(await bobs(149n, 130n)).toEqual(['140', 2, false]);
  expect(await bobs(200n, 180n)).toEqual(['180', 2, true]);
  list.close();
});
