// Tests that the outbox sends each message once and in order, with a correct delivery status, despite lost
// responses, refusals, reloads and wrong clocks.
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { Code, type ConnectError } from '@connectrpc/connect';
import { signal } from '@preact/signals';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { FailoverCaller } from '../src/api/failover_caller';
import { Nodes } from '../src/api/nodes';
import { RequestIds } from '../src/api/request_ids';
import { Outcome } from '../src/gen/parley/v1/api_pb';
import { TextChanges } from '../src/model/common/text_changes';
import { TabGroup } from '../src/model/connection/leader_tab_election';
import type { DeliveryStatus } from '../src/model/contract/messages';
import { Outbox } from '../src/model/outbox/outbox';
import { openStore, type OutboxEntry, type Store } from '../src/model/storage/store';
import { bodies, FakeBrowser, statuses, until, type Tab } from './fake_browser';
import { FakeCluster, refusal } from './fake_cluster';

let cluster: FakeCluster;
let browser: FakeBrowser;
let tabs: Tab[];
let stops: (() => void)[];

const openTab = (): Tab => {
  const tab = browser.openTab();
  tabs.push(tab);
  return tab;
};

beforeEach(() => {
  cluster = new FakeCluster();
  cluster.addPerson('alice');
  cluster.addPerson('bob');
  browser = FakeBrowser.of(cluster);
  tabs = [];
  stops = [];
});
afterEach(() => {
  for (const stop of stops) stop();
  for (const tab of tabs) tab.close();
});

test('a message keeps its key from queued through committed to read', async () => {
  const tab = openTab();
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  const keys = new Set<string>();
  const seen: (DeliveryStatus | undefined)[] = [];
  timeline.messages.subscribe((messages) => {
    for (const message of messages) {
      keys.add(message.key);
      if (seen.at(-1) !== message.status) seen.push(message.status);
      expect(message.status === 'committed' || message.status === 'read').toBe(message.id !== undefined);
    }
  });
  timeline.send('hello');
  expect(tab.app.hasUnsaved()).toBe(true);
  await until(() => statuses(timeline)[0] === 'committed');
  expect(tab.app.hasUnsaved()).toBe(false);
  cluster.markReadBy(
    'bob',
    cluster.messages.map((message) => message.id),
  );
  await until(() => statuses(timeline)[0] === 'read');
  expect(keys.size).toBe(1);
  expect(seen).toEqual(['queued', 'sending', 'committed', 'read']);
  await until(() => tab.app.queuedCount.value === 0);
});

test('no tab ever shows a message twice, whichever of them sends it', async () => {
  // Delay reads of the store, as on a busy machine.
  const stored = Object.getPrototypeOf(await openStore(browser.indexedDB)) as Store;
  const list = Reflect.get(stored, 'list');
  const late = vi.spyOn(stored, 'list').mockImplementation(async function (this: Store, account) {
    const entries = await list.call(this, account);
    await new Promise((resolve) => {
      setTimeout(resolve, 20 * Math.random());
    });
    return entries;
  });
  stops.push(() => {
    late.mockRestore();
  });
  const [first, second] = [openTab(), openTab()];
  await first.signIn('alice');
  await until(() => second.app.session.value.kind === 'signed_in');
  const timelines = [await first.open('bob'), await second.open('bob')];
  const doubled = new Set<string>();
  for (const timeline of timelines) {
    timeline.messages.subscribe((messages) => {
      const texts = messages.map((message) => message.body);
      for (const text of texts) if (texts.indexOf(text) !== texts.lastIndexOf(text)) doubled.add(text);
    });
  }
  const texts = Array.from({ length: 30 }, (_, index) => `message ${String(index)}`);
  for (const [index, text] of texts.entries()) {
    timelines[index % 2]!.send(text);
    await until(() => timelines.every((timeline) => statuses(timeline)[index] === 'committed'));
  }
  for (const timeline of timelines) expect(bodies(timeline)).toEqual(texts);
  expect([...doubled]).toEqual([]);
});

test('messages are sent in order, one at a time, and once each', async () => {
  const tab = openTab();
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  // Record how many messages are committed when each send arrives. Also delay each send a little. If the
  // outbox sent messages concurrently, their sends would then overlap and record the same number.
  const committedBefore: number[] = [];
  cluster.onCall = (_, name) => {
    if (name !== 'sendMessage') return undefined;
    committedBefore.push(cluster.messages.length);
    return new Promise((resolve) => setTimeout(resolve, 5));
  };
  const texts = Array.from({ length: 20 }, (_, at) => `message ${at}`);
  for (const text of texts) timeline.send(text);
  await until(() => cluster.messages.length === 20 && tab.app.queuedCount.value === 0);
  expect(committedBefore).toEqual([...texts.keys()]);
  expect(cluster.messages.map((message) => message.body)).toEqual(texts);
  expect(new Set(cluster.sends).size).toBe(20);
  await until(() => statuses(timeline).every((mark) => mark === 'committed'));
  expect(bodies(timeline)).toEqual(texts);
});

test('a send whose response was lost is retried without a duplicate', async () => {
  const tab = openTab();
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  for (const node of cluster.nodes) node.responsesToLose = 1;
  timeline.send('one');
  timeline.send('two');
  await until(() => cluster.messages.length === 2 && tab.app.queuedCount.value === 0);
  expect(cluster.messages.map((message) => message.body)).toEqual(['one', 'two']);
  expect(bodies(timeline)).toEqual(['one', 'two']);
});

test('a message is shown as retrying while its outcome is unknown', async () => {
  const tab = openTab();
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  let attempts = 0;
  // The first attempts all end with an unknown outcome.
  cluster.refuseSend = () =>
    ++attempts < 8 ? refusal(Code.Unavailable, 'GIVEN_UP', { outcome: Outcome.UNKNOWN }) : undefined;
  timeline.send('hello');
  await until(() => statuses(timeline)[0] === 'retrying');
  await until(() => statuses(timeline)[0] === 'committed');
  expect(new Set(cluster.sends).size).toBe(1);
});

test('a refusal without a position does not settle an earlier unknown outcome', async () => {
  const tab = openTab();
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  const answers = [
    refusal(Code.Unavailable, 'GIVEN_UP', { outcome: Outcome.UNKNOWN }),
    refusal(Code.InvalidArgument, 'INVALID_BODY'),
    refusal(Code.NotFound, 'RECIPIENT_NOT_FOUND'),
  ];
  const shown = new Set<DeliveryStatus | undefined>();
  timeline.messages.subscribe((messages) => {
    for (const message of messages) shown.add(message.status);
  });
  cluster.refuseSend = () => answers.shift();
  timeline.send('hello');
  await until(() => statuses(timeline)[0] === 'committed');
  expect(shown.has('failed')).toBe(false);
  expect(new Set(cluster.sends).size).toBe(1);
  expect(cluster.sends.length).toBe(4);
});

test('a refused message fails with its reason, and does not block the next one', async () => {
  const tab = openTab();
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  let isFirst = true;
  cluster.refuseSend = () => {
    if (!isFirst) return undefined;
    isFirst = false;
    return refusal(Code.InvalidArgument, 'INVALID_BODY');
  };
  timeline.send('bad');
  timeline.send('good');
  await until(() => statuses(timeline).includes('committed') && statuses(timeline).includes('failed'));
  const failed = timeline.messages.value.find((message) => message.status === 'failed')!;
  expect(failed).toMatchObject({ body: 'bad', failure: 'Not sent. INVALID_BODY', canRetry: true });
  timeline.retry(failed.key);
  await until(() => statuses(timeline).join() === 'committed,committed');
  expect(new Set(cluster.sends).size).toBe(2); // The retry reused its request id.
});

test("a message is not delivered to a new account that took the recipient's name", async () => {
  const tab = openTab();
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  cluster.people.find((person) => person.name === 'bob')!.gone = true;
  cluster.addPerson('bob');
  timeline.send('for the first bob only');
  await until(() => statuses(timeline)[0] === 'failed');
  expect(timeline.messages.value[0]!.canRetry).toBe(false);
  expect(cluster.messages).toEqual([]);
  timeline.discard(timeline.messages.value[0]!.key);
  await until(() => timeline.messages.value.length === 0);
});

test('a message with a forgotten request id is reported as unknown, and never resent with a new id', async () => {
  const tab = openTab();
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  // The refusal below has no log position. A node omits the position if it may have forwarded the write to
  // the leader twice. The first copy of the write may then have been executed, so a retry with a new id could
  // send the message twice.
  cluster.refuseSend = () =>
    refusal(Code.FailedPrecondition, 'REQUEST_ID_FORGOTTEN', {
      outcome: Outcome.UNKNOWN,
      serverTime: { seconds: BigInt(Math.floor(Date.now() / 1000)) },
    });
  timeline.send('hello');
  await until(() => statuses(timeline)[0] === 'failed');
  const [message] = timeline.messages.value;
  expect(message!.failure).toBe("Couldn't confirm whether this message was sent.");
  expect(message!.canRetry).toBe(false);
  expect(cluster.sends.length).toBe(1);
});

test("a browser whose clock is ahead adopts the server's time", async () => {
  cluster.clockAhead_ms = -3_600_000; // The browser's clock is an hour ahead.
  const tab = openTab();
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  timeline.send('one');
  timeline.send('two');
  await until(() => cluster.messages.length === 2);
  // Two messages took three attempts. The first attempt was refused because of the time in its request id.
  // The refusal carried the server's time, from which the browser built the other two ids.
  expect(cluster.sends.length).toBe(3);
  expect(new Set(cluster.sends).size).toBe(3);
});

test('five queued messages arrive once and in order despite a reload and a lost response', async () => {
  const first = openTab();
  await first.signIn('alice');
  const timeline = await first.open('bob');
  cluster.node(0).responsesToLose = 1;
  const texts = ['one', 'two', 'three', 'four', 'five'];
  cluster.refuseSend = () => {
    // Close the tab during the first attempt.
    if (cluster.sends.length === 1)
      queueMicrotask(() => {
        first.close();
      });
    return undefined;
  };
  for (const text of texts) timeline.send(text);
  await until(() => cluster.sends.length === 1);
  const second = openTab();
  await second.isLive();
  await until(() => cluster.messages.length === 5 && second.app.queuedCount.value === 0);
  expect(cluster.messages.map((message) => message.body)).toEqual(texts);
  const again = await second.open('bob');
  await until(() => statuses(again).join() === 'committed,committed,committed,committed,committed');
  expect(bodies(again)).toEqual(texts);
});

test('messages written offline survive a reload and are sent when back online', async () => {
  const first = openTab();
  await first.signIn('alice');
  const timeline = await first.open('bob');
  timeline.send('before');
  await until(() => cluster.messages.length === 1);
  browser.setOnline(false);
  for (const node of cluster.nodes) node.state = 'down';
  expect(first.app.connection.value.kind).toBe('offline');
  timeline.send('one');
  timeline.send('two');
  await until(() => statuses(timeline).join() === 'committed,queued,queued');
  first.close();

  const second = openTab();
  await until(() => second.app.queuedCount.value === 2);
  // All nodes are down, so the conversation's row must come from the browser's cache.
  await until(() => second.row('bob')?.queued === 2);
  const again = second.app.open({ name: 'bob' });
  await until(() => bodies(again).join() === 'before,one,two');
  for (const node of cluster.nodes) node.state = 'up';
  browser.setOnline(true);
  await until(() => cluster.messages.length === 3 && second.app.queuedCount.value === 0);
  await second.isLive();
  expect(cluster.messages.map((message) => message.body)).toEqual(['before', 'one', 'two']);
});

test('queued messages are sent only by the account that wrote them', async () => {
  const tab = openTab();
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  for (const node of cluster.nodes) node.writable = false;
  timeline.send('from alice');
  await until(() => tab.app.queuedCount.value === 1);
  await tab.app.logOut();
  for (const node of cluster.nodes) node.writable = true;
  await tab.signIn('bob');
  expect(tab.app.queuedCount.value).toBe(0);
  await tab.app.logOut();
  await tab.signIn('alice');
  await until(() => cluster.messages.length === 1);
  expect(cluster.messages[0]!.sender).toBe('alice');
});

// Records the request ids with which each message body reached a node.
const idsOfSends = (): Map<string, Set<string>> => {
  const ids = new Map<string, Set<string>>();
  cluster.refuseSend = ({ body, requestId }) => {
    ids.set(body, (ids.get(body) ?? new Set()).add(requestId));
    return undefined;
  };
  return ids;
};

test('when tabs cannot communicate and all send, each message arrives once with one request id', async () => {
  browser.hasChannels = false;
  const ids = idsOfSends();
  const first = openTab();
  await first.signIn('alice');
  const second = openTab();
  await second.isLive();
  const timelines = [await first.open('bob'), await second.open('bob')];
  const texts = Array.from({ length: 50 }, (_, at) => `message ${at}`);
  for (const [at, text] of texts.entries()) {
    if (at % 10 === 5) cluster.node(at % 3).responsesToLose = 1;
    timelines[at % 2]!.send(text);
    await until(() => timelines.every((timeline) => bodies(timeline).includes(text)));
  }
  await until(() => tabs.every((tab) => tab.app.queuedCount.value === 0));
  expect(cluster.messages.map((message) => message.body).sort()).toEqual([...texts].sort());
  expect([...ids.values()].map((each) => each.size)).toEqual(texts.map(() => 1));
  for (const timeline of timelines)
    await until(
      () => statuses(timeline).length === 50 && statuses(timeline).every((mark) => mark === 'committed'),
    );
});

test('without IndexedDB each tab sends its own messages', async () => {
  browser.hasDatabase = false;
  const first = openTab();
  await first.signIn('alice');
  const second = openTab();
  await second.isLive();
  for (const [tab, text] of [
    [first, 'first'],
    [second, 'second'],
  ] as const) {
    const timeline = await tab.open('bob');
    timeline.send(text);
    await until(() => bodies(timeline).at(-1) === text && statuses(timeline).at(-1) === 'committed');
  }
  expect(cluster.messages.map((message) => message.body)).toEqual(['first', 'second']);
});

test('a tab without IndexedDB does not block a tab that has it', async () => {
  browser.hasDatabase = false;
  const alone = openTab();
  await alone.signIn('alice');
  browser.hasDatabase = true;
  const other = openTab();
  await other.isLive();
  (await other.open('bob')).send('stored');
  await until(() => cluster.messages.length === 1);
  const timeline = await alone.open('bob');
  await until(() => bodies(timeline).join() === 'stored');
});

test('when tabs cannot communicate, a wrong clock causes one new request id, not one per tab', async () => {
  browser.hasChannels = false;
  cluster.clockAhead_ms = -3_600_000; // The browser's clock is an hour ahead.
  for (const iteration of [1, 2, 3, 4, 5]) {
    const ids = idsOfSends();
    // Open new tabs each time. They have not learned the server's time yet, so their first request id is
    // refused.
    const [first, second] = [openTab(), openTab()];
    if (iteration === 1) await first.signIn('alice');
    await first.isLive();
    await second.isLive();
    const timeline = await first.open('bob');
    timeline.send(`message ${iteration}`);
    await until(() => cluster.messages.length >= iteration);
    await until(() => [first, second].every((tab) => tab.app.queuedCount.value === 0));
    first.close();
    second.close();
    expect(cluster.messages.map((message) => message.body)).toEqual(
      Array.from({ length: iteration }, (_, at) => `message ${at + 1}`),
    );
    expect(ids.get(`message ${iteration}`)!.size).toBe(2); // The refused id and its replacement.
  }
});

// Builds a REQUEST_ID_AHEAD error. An id may be 60 seconds ahead, and the error's server time is 60.2 seconds
// before the time in the id, so the id will be valid in 200 ms.
const ahead = (requestId: string): ConnectError =>
  refusal(Code.FailedPrecondition, 'REQUEST_ID_AHEAD', {
    serverTime: timestampFromMs(parseInt(requestId.replace('-', '').slice(0, 12), 16) - 60_200),
  });

test('a refused id that will soon be valid is kept while another tab may have it in flight', async () => {
  browser.hasChannels = false;
  cluster.clockAhead_ms = -60_600;
  const ids = idsOfSends();
  const [first, second] = [openTab(), openTab()];
  await first.signIn('alice');
  await second.isLive();
  const timeline = await first.open('bob');
  let calls = 0;
  const isTaken = (): boolean => {
    const [id] = [...(ids.get('hello') ?? [])];
    return (
      id !== undefined &&
      new RequestIds(() => Date.now() + cluster.clockAhead_ms).timeUntilAccepted_ms(id) <= 0
    );
  };
  cluster.onCall = (_, name) => {
    if (name !== 'sendMessage' || ++calls > 2) return undefined;
    // Hold the first attempt until the second is in flight. The cluster then refuses the first, because the
    // request id's time is too far ahead. Hold the second attempt until the cluster's clock has advanced
    // enough to accept the id.
    return calls === 1 ? until(() => calls > 1) : until(isTaken);
  };
  timeline.send('hello');
  await until(() => calls > 1 && [first, second].every((tab) => tab.app.queuedCount.value === 0));
  await until(() => cluster.sends.length === calls);
  expect(cluster.messages.map((message) => message.body)).toEqual(['hello']);
  expect(ids.get('hello')!.size).toBe(1);
});

test('after a lost attempt, a refused id that will soon be valid is retried until the outcome is known', async () => {
  const tab = openTab();
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  const answers = [() => refusal(Code.Unavailable, 'GIVEN_UP', { outcome: Outcome.UNKNOWN }), ahead];
  const shown = new Set<DeliveryStatus | undefined>();
  timeline.messages.subscribe((messages) => {
    for (const message of messages) shown.add(message.status);
  });
  cluster.refuseSend = ({ requestId }) => answers.shift()?.(requestId);
  timeline.send('hello');
  await until(() => statuses(timeline)[0] === 'committed');
  expect(shown.has('failed')).toBe(false);
  expect(cluster.sends.length).toBe(3);
  expect(new Set(cluster.sends).size).toBe(1);
});

test('a refused id that no other tab has used is replaced at once, even if it will soon be valid', async () => {
  cluster.clockAhead_ms = -60_000 - 29_000;
  browser.hasChannels = false;
  const tab = openTab();
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  timeline.send('hello');
  await until(() => statuses(timeline)[0] === 'committed');
  expect(cluster.sends.length).toBe(2);
  expect(new Set(cluster.sends).size).toBe(2);
});

// Sends one message through an outbox. Just before the store's `number`th update, `otherTabChange` changes
// the entry as another tab would.
const sendWithOtherTab = async (
  number: number,
  otherTabChange: (entry: OutboxEntry) => OutboxEntry,
  mayTry = signal(true),
): Promise<Outbox> => {
  const store = await openStore(undefined);
  const update = store.update.bind(store);
  let updates = 0;
  store.update = async (sequence, change) => {
    if (++updates === number) await update(sequence, otherTabChange);
    return update(sequence, change);
  };
  const { origin } = cluster.node(0);
  const caller = new FailoverCaller(new Nodes(origin), cluster.transport, new RequestIds());
  caller.token = 'token-alice';
  const lone = new TabGroup(browser.platform(openTab(), origin), 'lone');
  const outbox = new Outbox({
    store,
    caller,
    tabs: lone,
    account: '101',
    textChanges: new TextChanges(),
    mayTry,
    onCommitted: () => undefined,
    onNoLeader: () => undefined,
  });
  stops.push(
    () => {
      outbox.close();
    },
    () => {
      lone.close();
    },
  );
  await outbox.add('bob', undefined, 'hello');
  return outbox;
};

test("an entry that another tab has just started sending is retried only with that tab's request id", async () => {
  // The browser's clock is an hour ahead, so the request id is refused. Normally the outbox would then retry
  // with a new id. Here it must not, because the other tab's attempt with the old id may still take effect.
  cluster.clockAhead_ms = -3_600_000;
  const requestId = new RequestIds().make();
  const outbox = await sendWithOtherTab(1, (entry) => ({ ...entry, requestId, state: 'sending' }));
  await until(() => outbox.entries.value[0]?.state === 'failed');
  expect(outbox.entries.value[0]!.failure).toMatch(/confirm whether/);
  expect(cluster.sends).toEqual([requestId]);
});

test('an entry that another tab has just marked as failed is not sent', async () => {
  const failed = await sendWithOtherTab(1, (entry) => ({
    ...entry,
    requestId: 'theirs',
    state: 'failed',
    failure: 'refused',
    canRetry: true,
  }));
  await until(() => failed.entries.value[0]?.state === 'failed');
  await failed.add('bob', undefined, 'next');
  await until(() => failed.entries.value.length === 1 && cluster.messages.length === 1);
  expect(failed.entries.value).toMatchObject([{ body: 'hello', state: 'failed', failure: 'refused' }]);
  expect(cluster.messages[0]!.body).toBe('next');
});

test('a request id that another tab has replaced because of a wrong clock is adopted', async () => {
  cluster.clockAhead_ms = -3_600_000;
  const requestId = new RequestIds(() => Date.now() - 3_600_000).make();
  const outbox = await sendWithOtherTab(3, (entry) => ({ ...entry, requestId, state: 'asking' }));
  await until(() => cluster.messages.length === 1 && outbox.entries.value.length === 0);
  expect(cluster.sends.length).toBe(2);
  expect(cluster.messages[0]!.requestId).toBe(requestId);
});

test('a refused id that will soon be valid is kept if another tab starts sending with it', async () => {
  cluster.refuseSend = ({ requestId }) => (cluster.sends.length === 1 ? ahead(requestId) : undefined);
  // The other tab starts to send the entry after this tab's attempt was refused, but before this tab has
  // replaced the id.
  await sendWithOtherTab(3, (entry) => ({ ...entry, state: 'asking' }));
  await until(() => cluster.messages.length === 1);
  expect(cluster.sends.length).toBe(2);
  expect(new Set(cluster.sends).size).toBe(1);
});

test('an entry that another tab changes just before an attempt is sent in its changed form', async () => {
  const requestId = new RequestIds().make();
  const outbox = await sendWithOtherTab(2, (entry) => ({ ...entry, requestId }));
  await until(() => cluster.messages.length === 1 && outbox.entries.value.length === 0);
  expect(cluster.sends).toEqual([requestId]);
});

test('a refused attempt does not requeue an entry that another tab is sending with a different id', async () => {
  const requestId = new RequestIds().make();
  let isRefused = true;
  const mayTry = signal(true);
  cluster.refuseSend = () => {
    if (!isRefused) return undefined;
    isRefused = false;
    mayTry.value = false;
    return refusal(Code.Unavailable, 'NO_LEADER');
  };
  // This tab's first three updates of the stored entry record that it is sending the entry. Two of them come
  // before the refusal, and one after it. The fourth update tries to put the entry back in the queue. The
  // other tab changes the request id just before that fourth update.
  const outbox = await sendWithOtherTab(4, (entry) => ({ ...entry, requestId }), mayTry);
  await until(() => outbox.entries.value[0]?.requestId === requestId);
  expect(outbox.entries.value[0]!.state).toBe('sending');
  mayTry.value = true;
  await until(() => cluster.messages.length === 1 && outbox.entries.value.length === 0);
  expect(cluster.messages[0]!.requestId).toBe(requestId);
});
