// Tests of the event feed and the connection state: failover, resuming, resync, read-only mode, and several
// tabs.
import { create } from '@bufbuild/protobuf';
import { Code } from '@connectrpc/connect';
import { afterEach, beforeEach, expect, test } from 'vitest';

import { FailoverCaller } from '../src/api/failover_caller';
import { Nodes } from '../src/api/nodes';
import { RequestIds } from '../src/api/request_ids';
import { Outcome, WatchResponseSchema } from '../src/gen/parley/v1/api_pb';
import { EventFeed } from '../src/model/connection/event_feed';
import { TabGroup } from '../src/model/connection/leader_tab_election';
import type { Connection } from '../src/model/contract/app';
import { ConversationTimeline } from '../src/model/messages/timeline';
import { asInstanceOf, bodies, FakeBrowser, statuses, until, type Tab } from './fake_browser';
import { FakeCluster, refusal, type FakeNode } from './fake_cluster';

let cluster: FakeCluster;
let browser: FakeBrowser;
let tabs: Tab[];

const openTab = (): Tab => {
  const tab = browser.openTab();
  tabs.push(tab);
  return tab;
};
const kindsOf = (tab: Tab): Connection['kind'][] => {
  const kinds: Connection['kind'][] = [];
  tab.app.connection.subscribe(({ kind }) => {
    if (kinds.at(-1) !== kind) kinds.push(kind);
  });
  return kinds;
};

beforeEach(() => {
  cluster = new FakeCluster();
  for (const name of ['alice', 'bob', 'carol']) cluster.addPerson(name);
  browser = FakeBrowser.of(cluster);
  tabs = [];
});
afterEach(() => {
  for (const tab of tabs) tab.close();
});

test('messages, read marks and deletions arrive live, and a new message causes no reload', async () => {
  const tab = openTab();
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  await until(() => cluster.streamCount === 1);
  const calls = cluster.node(0).calls.length;
  const { id } = cluster.sendFrom('bob', 'alice', 'hello');
  await until(() => bodies(timeline).join() === 'hello' && tab.app.totalUnread.value === 1);
  expect(tab.row('bob')).toMatchObject({ lastLine: 'hello', unread: 1, lastMine: false });
  expect(cluster.node(0).calls.length).toBe(calls);
  timeline.markSeen([id]);
  await until(() => tab.app.totalUnread.value === 0 && !timeline.messages.value[0]!.unread);
  cluster.deleteBy('alice', [id]);
  await until(() => timeline.messages.value.length === 0 && tab.row('bob') === undefined);
});

test('nothing is marked read while the setting is off', async () => {
  const tab = openTab();
  await tab.signIn('alice');
  tab.app.settings.markRead.value = false;
  const timeline = await tab.open('bob');
  const { id } = cluster.sendFrom('bob', 'alice', 'hello');
  await until(() => timeline.messages.value.length === 1);
  timeline.markSeen([id]);
  cluster.sendFrom('bob', 'alice', 'another');
  await until(() => timeline.messages.value.length === 2);
  tab.app.settings.markRead.value = true;
  timeline.markSeen([timeline.messages.value[1]!.id!]);
  await until(() => cluster.messages[1]!.read);
  expect(cluster.messages[0]!.read).toBe(false);
});

test('when the serving node dies, the stream resumes at another node without a gap, a duplicate or a banner', async () => {
  const tab = openTab();
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  const kinds = kindsOf(tab);
  const sent: string[] = [];
  for (let iteration = 0; iteration < 30; ++iteration) {
    const body = `message ${iteration}`;
    sent.push(body);
    cluster.sendFrom('bob', 'alice', body);
    if (iteration % 10 === 3) await until(() => timeline.messages.value.length === sent.length);
    if (iteration % 10 === 5) {
      const serving = cluster.nodes.find((node) => (cluster.streams.get(node.origin) ?? 0) > 0)!;
      cluster.change(() => {
        for (const node of cluster.nodes) node.state = node === serving ? 'down' : 'up';
      });
      await until(() =>
        cluster.nodes.some((node) => node !== serving && (cluster.streams.get(node.origin) ?? 0) > 0),
      );
    }
  }
  await until(() => timeline.messages.value.length >= sent.length);
  expect(bodies(timeline)).toEqual(sent);
  expect(tab.app.totalUnread.value).toBe(30);
  expect(kinds).toEqual(['live']);
});

test('the stream leaves a frozen node when a call to that node times out', async () => {
  const tab = openTab();
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  await until(() => cluster.streams.get(cluster.node(0).origin) === 1);
  cluster.node(0).state = 'frozen';
  timeline.send('hello');
  await until(() => statuses(timeline)[0] === 'committed');
  await until(() => cluster.streams.get(cluster.node(0).origin) === 0 && cluster.streamCount === 1);
  cluster.sendFrom('bob', 'alice', 'answer');
  await until(() => bodies(timeline).join() === 'hello,answer');
});

test('with all nodes down the state is reconnecting, and missed messages arrive afterwards', async () => {
  const tab = openTab();
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  const kinds = kindsOf(tab);
  cluster.change(() => {
    for (const node of cluster.nodes) node.state = 'down';
  });
  await until(() => tab.app.connection.value.kind === 'reconnecting');
  timeline.send('queued');
  await until(() => statuses(timeline)[0] === 'queued');
  cluster.sendFrom('bob', 'alice', 'meanwhile');
  for (const node of cluster.nodes) node.state = 'up';
  await tab.isLive();
  await until(() => bodies(timeline).join() === 'meanwhile,queued' && statuses(timeline)[1] === 'committed');
  expect(kinds).toEqual(['live', 'reconnecting', 'live']);
});

test('without a majority the state is read-only, reads work, and the outbox waits until writes resume', async () => {
  const tab = openTab();
  await tab.signIn('alice');
  cluster.sendFrom('carol', 'alice', 'from before');
  const timeline = await tab.open('bob');
  cluster.change(() => {
    for (const node of cluster.nodes) node.writable = false;
  });
  await until(() => tab.app.connection.value.kind === 'read_only');
  timeline.send('one');
  timeline.send('two');
  await until(() => statuses(timeline).join() === 'queued,queued');
  const carol = await tab.open('carol'); // Without a majority, this uses a stale read.
  expect(bodies(carol)).toEqual(['from before']);
  expect(cluster.nodes.flatMap((node) => node.calls)).not.toContain('sendMessage');
  cluster.change(() => {
    for (const node of cluster.nodes) node.writable = true;
  });
  await tab.isLive();
  await until(() => statuses(timeline).join() === 'committed,committed');
  expect(cluster.messages.map((message) => message.body)).toEqual(['from before', 'one', 'two']);
});

test('without a majority every action is refused without effect, even if the preferred node is dead', async () => {
  const tab = openTab();
  await tab.signIn('alice');
  cluster.sendFrom('bob', 'alice', 'hello');
  const timeline = await tab.open('bob');
  await until(() => browser.knownNodes === 3);
  cluster.change(() => {
    for (const node of cluster.nodes) node.writable = false;
    cluster.node(0).state = 'down'; // The web app would try this node first.
  });
  await until(() => cluster.streams.get(cluster.node(0).origin) === 0 && cluster.streamCount === 1);
  const stranger = new FakeBrowser(cluster.transport, cluster.node(1).origin).openTab();
  tabs.push(stranger);
  const refused = {
    ok: false,
    unknown: false,
    reason: 'NO_LEADER',
    message: 'Parley is temporarily unavailable. Try again in a moment.',
  };
  expect(await timeline.remove(timeline.messages.value.map((message) => message.key))).toMatchObject(refused);
  expect(await stranger.app.logIn('carol', 'password')).toMatchObject(refused);
  expect(await stranger.app.register('dave', 'password')).toMatchObject(refused);
  for (const method of ['deleteMessages', 'logIn', 'createAccount']) {
    expect(
      cluster.nodes
        .map((node) => node.calls.filter((call) => call === method).length)
        .every((count) => count <= (method === 'logIn' ? 2 : 1)),
      method,
    ).toBe(true);
  }
  cluster.change(() => {
    for (const node of cluster.nodes) node.state = 'down';
  });
  await until(() => cluster.streamCount === 0);
  expect(await timeline.remove(timeline.messages.value.map((message) => message.key))).toMatchObject({
    ok: false,
    unknown: false,
    reason: 'UNAVAILABLE',
  });
  expect(bodies(timeline)).toEqual(['hello']);
});

test('an action goes to the majority side of a partition', async () => {
  const tab = openTab();
  await tab.signIn('alice');
  cluster.sendFrom('bob', 'alice', 'hello');
  const timeline = await tab.open('bob');
  await until(() => browser.knownNodes === 3 && timeline.messages.value.length === 1);
  for (const node of [cluster.node(0), cluster.node(1)]) node.writable = false;
  expect(await timeline.remove(timeline.messages.value.map((message) => message.key))).toMatchObject({
    ok: true,
  });
  expect(cluster.node(2).calls).toContain('deleteMessages');
});

test('the state changes from read-only to reconnecting when all nodes die, and back when one returns', async () => {
  const tab = openTab();
  await tab.signIn('alice');
  cluster.change(() => {
    for (const node of cluster.nodes) node.writable = false;
  });
  await until(() => tab.app.connection.value.kind === 'read_only');
  cluster.change(() => {
    for (const node of cluster.nodes) node.state = 'down';
  });
  await until(() => tab.app.connection.value.kind === 'reconnecting');
  cluster.node(1).state = 'up';
  await until(() => tab.app.connection.value.kind === 'read_only');
});

test('the stream moves from a minority node to a writable one without a gap or a duplicate', async () => {
  const tab = openTab();
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  await until(() => cluster.streams.get(cluster.node(0).origin) === 1);
  cluster.sendFrom('bob', 'alice', 'before');
  await until(() => bodies(timeline).join() === 'before');
  cluster.change(() => {
    for (const node of [cluster.node(0), cluster.node(1)]) node.writable = false;
  });
  const kinds = kindsOf(tab);
  cluster.sendFrom('bob', 'alice', 'on the other side');
  await until(() => cluster.streams.get(cluster.node(2).origin) === 1);
  await until(() => bodies(timeline).join() === 'before,on the other side');
  cluster.change(() => {
    for (const node of cluster.nodes) node.writable = true;
  });
  cluster.sendFrom('bob', 'alice', 'after');
  await until(() => bodies(timeline).join() === 'before,on the other side,after');
  expect(cluster.streamCount).toBe(1);
  expect(kinds).toEqual(['live']); // The interruption was too brief to be reported.
});

// Makes `node` stop applying entries, as if its disk were stalled. The node still accepts writes.
const fallBehind = (node: FakeNode): void => {
  node.appliedTo = cluster.position;
  node.age_ms = 6_000;
};
const cutOff = (node: FakeNode): void => {
  node.writable = false;
};

test('the stream moves from a writable node that is far behind to one that is up to date', async () => {
  const tab = openTab();
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  await until(() => cluster.streams.get(cluster.node(0).origin) === 1);
  const kinds = kindsOf(tab);
  cluster.change(() => {
    fallBehind(cluster.node(0));
    fallBehind(cluster.node(1));
  });
  cluster.sendFrom('bob', 'alice', 'only the third node has this');
  await until(() => bodies(timeline).join() === 'only the third node has this');
  expect(cluster.streams.get(cluster.node(2).origin)).toBe(1);
  expect(cluster.node(1).calls).not.toContain('watch');
  expect(kinds).toEqual(['live']);
});

test('the stream stays at a slow single server, although its status calls time out', async () => {
  cluster = new FakeCluster(1);
  cluster.addPerson('alice');
  browser = FakeBrowser.of(cluster);
  await openTab().signIn('alice');
  const server = cluster.node(0);
  await until(() => cluster.streams.get(server.origin) === 1);
  let statusCalls = 0;
  cluster.onCall = (_, name) => (name === 'getStatus' ? new Promise(() => ++statusCalls) : undefined);
  cluster.change(() => fallBehind(server));
  await until(() => statusCalls >= 2);
  expect(server.calls.filter((call) => call === 'watch')).toHaveLength(1);
});

test.each([
  ['a minority node', cutOff],
  ['a node that is far behind', fallBehind],
])('behind a load balancer, the stream leaves %s although all other calls succeed', async (_, fail) => {
  const [failing, unreachable, healthy] = [cluster.node(0), cluster.node(1), cluster.node(2)];
  unreachable.state = 'down';
  // The browser can reach only the load balancer's address. The load balancer sends new requests to the first
  // node until that node fails, and to the third node after that.
  const balancer = failing.origin;
  let target = failing;
  const backend = () => cluster.transport(target.origin);
  browser = new FakeBrowser(
    (origin) =>
      origin === balancer
        ? { unary: (...call) => backend().unary(...call), stream: (...call) => backend().stream(...call) }
        : cluster.transport(unreachable.origin),
    balancer,
  );
  const tab = openTab();
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  await until(() => cluster.streams.get(failing.origin) === 1);
  cluster.change(() => fail(failing));
  target = healthy;
  cluster.sendFrom('bob', 'alice', 'on the other side');
  await until(() => bodies(timeline).join() === 'on the other side');
  expect(cluster.streams.get(healthy.origin)).toBe(1);
});

test('while no node has a majority, the stream stays open and the nodes are polled', async () => {
  const tab = openTab();
  await tab.signIn('alice');
  const count = (method: string): number =>
    cluster.nodes.flatMap((node) => node.calls).filter((call) => call === method).length;
  cluster.change(() => {
    for (const node of cluster.nodes) node.writable = false;
  });
  await until(() => tab.app.connection.value.kind === 'read_only');
  const [streams, asked] = [count('watch'), count('getStatus')];
  await until(() => count('getStatus') >= asked + 4);
  expect(count('watch')).toBe(streams);
  cluster.change(() => {
    for (const node of cluster.nodes) node.writable = true;
  });
  await tab.isLive();
});

test('a write waits for a leader, and a brief election is not reported', async () => {
  const tab = openTab();
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  let refusals = 0;
  cluster.refuseSend = () => (++refusals < 5 ? refusal(Code.Unavailable, 'NO_LEADER') : undefined);
  const kinds = kindsOf(tab);
  timeline.send('hello');
  await until(() => statuses(timeline)[0] === 'committed');
  expect(kinds).toEqual(['live']);
});

test('a suspended tab hands over its stream, sends nothing twice, and catches up when it resumes', async () => {
  const first = openTab();
  await first.signIn('alice');
  const second = openTab();
  await second.isLive();
  const [one, two] = [await first.open('bob'), await second.open('bob')];
  await until(() => cluster.streamCount === 1);
  let attempts = 0;
  cluster.refuseSend = () => {
    if (++attempts > 1) return undefined;
    first.suspend(); // Suspend during the attempt, whose outcome is then unknown.
    return refusal(Code.Unavailable, 'GIVEN_UP', { outcome: Outcome.UNKNOWN });
  };
  one.send('from the first');
  await until(() => statuses(two)[0] === 'committed');
  two.send('from the second');
  cluster.sendFrom('bob', 'alice', 'an answer');
  const all = ['from the first', 'from the second', 'an answer'];
  await until(() => bodies(two).length === 3 && second.app.queuedCount.value === 0);
  first.wake();
  await until(() => bodies(one).length === 3 && first.app.queuedCount.value === 0);
  expect(bodies(one).sort()).toEqual([...all].sort());
  expect(cluster.messages.map((message) => message.body).sort()).toEqual([...all].sort());
  expect(new Set(cluster.sends).size).toBe(2); // Retries reuse the request ids.
  await until(() => cluster.streamCount === 1);
});

test('a tab that starts while no node responds reports that at once, and shows its cached data', async () => {
  const before = openTab();
  await before.signIn('alice');
  cluster.sendFrom('bob', 'alice', 'hello');
  await until(() => before.app.totalUnread.value === 1);
  before.close();
  for (const node of cluster.nodes) node.state = 'down';
  const tab = openTab();
  const kinds = kindsOf(tab);
  await until(() => tab.app.connection.value.kind === 'reconnecting', 'the banner', 2_000);
  expect(kinds).toEqual(['connecting', 'reconnecting']);
  await until(() => tab.row('bob')?.unread === 1);
  expect(tab.app.totalUnread.value).toBe(1);
  expect(tab.app.session.value).toMatchObject({ name: 'alice' });
});

test('everything is reloaded if the position is too old or the cluster has changed', async () => {
  const tab = openTab();
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  cluster.change(() => {
    for (const node of cluster.nodes) node.state = 'down';
  });
  await until(() => tab.app.connection.value.kind === 'reconnecting');
  cluster.sendFrom('bob', 'alice', 'one');
  cluster.horizon = cluster.sendFrom('bob', 'alice', 'two').id;
  for (const node of cluster.nodes) node.state = 'up';
  await until(() => bodies(timeline).join() === 'one,two' && tab.app.totalUnread.value === 2);
  cluster.sendFrom('bob', 'alice', 'three');
  await until(() => bodies(timeline).join() === 'one,two,three' && tab.app.totalUnread.value === 3);
  cluster.clusterId = 'cluster-2';
  cluster.change(() => {
    for (const node of cluster.nodes) node.state = 'down';
  });
  await until(() => tab.app.connection.value.kind === 'reconnecting');
  for (const node of cluster.nodes) node.state = 'up';
  await tab.isLive();
  cluster.sendFrom('bob', 'alice', 'four');
  await until(() => bodies(timeline).join() === 'one,two,three,four' && tab.app.totalUnread.value === 4);
});

test('a tab that slept through a restore follows the new cluster through the leader tab', async () => {
  const sleeper = openTab();
  await sleeper.signIn('alice');
  const backup = cluster.position;
  cluster.position += 1_000n;
  cluster.sendFrom('bob', 'alice', 'lost');
  await until(() => sleeper.row('bob')?.lastLine === 'lost');
  sleeper.suspend();
  await until(() => cluster.streamCount === 0);
  cluster.restoreTo(backup);
  // The tab that opens next becomes the leader tab. It has only ever seen the restored cluster, so its watch
  // never gets a resync that the tab could forward to `sleeper`.
  await openTab().isLive();
  sleeper.wake();
  cluster.sendFrom('bob', 'alice', 'new');
  await until(() => sleeper.row('bob')?.lastLine === 'new', 'the new message', 20_000);
});

test('two tabs of one account agree, with one stream between them, and one takes over when the other closes', async () => {
  const first = openTab();
  await first.signIn('alice');
  const second = openTab();
  await second.isLive();
  const [one, two] = [await first.open('bob'), await second.open('bob')];
  expect(cluster.streamCount).toBe(1);
  one.send('from the first');
  await until(() => statuses(two).join() === 'committed');
  two.send('from the second');
  await until(
    () => statuses(one).join() === 'committed,committed' && statuses(two).join() === 'committed,committed',
  );
  expect(one.messages.value.map((message) => message.key)).toEqual(
    two.messages.value.map((message) => message.key),
  );
  cluster.sendFrom('bob', 'alice', 'an answer');
  await until(() =>
    [one, two].every((timeline) => bodies(timeline).join() === 'from the first,from the second,an answer'),
  );
  two.draft.value = 'half a';
  await until(() => one.draft.value === 'half a');

  first.close();
  cluster.sendFrom('bob', 'alice', 'while the first closes');
  await until(() => bodies(two).length === 4);
  two.send('and on');
  await until(() => statuses(two).at(-1) === 'committed' && cluster.streamCount === 1);
  expect(bodies(two)).toEqual([
    'from the first',
    'from the second',
    'an answer',
    'while the first closes',
    'and on',
  ]);
  expect(second.app.totalUnread.value).toBe(2);
  expect(new Set(cluster.sends).size).toBe(cluster.sends.length);
});

test('a login or logout applies to all tabs', async () => {
  const [first, second] = [openTab(), openTab()];
  await until(() => second.app.session.value.kind === 'signed_out');
  await first.signIn('alice');
  await second.isLive();
  expect(second.app.session.value).toMatchObject({ kind: 'signed_in', name: 'alice' });
  await second.app.logOut();
  await until(() => first.app.session.value.kind === 'signed_out');
  expect(cluster.nodes.every((node) => node.state === 'up')).toBe(true);
  await until(() => cluster.streamCount === 0);
});

test('the tab logs out when its session was ended elsewhere', async () => {
  const tab = openTab();
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  cluster.people[0]!.gone = true;
  timeline.send('too late');
  await until(() => tab.app.session.value.kind === 'signed_out');
  expect(tab.app.session.value).toMatchObject({ notice: 'Your session has ended. Please log in again.' });
});

test('node addresses are remembered, so a tab can start while its own node is dead', async () => {
  const first = openTab();
  await first.signIn('alice');
  await until(() => browser.knownNodes === 3);
  first.close();
  cluster.node(0).state = 'down';
  const second = openTab();
  await second.isLive();
  expect(second.app.connection.value).not.toMatchObject({ node: cluster.node(0).origin });
});

test("a resync increases Rooms.changes, because the skipped events may have changed a room's members", async () => {
  const tab = openTab();
  await tab.signIn('alice');
  await until(() => cluster.streamCount === 1);
  const { changes } = tab.app.team.value!.rooms;
  const before = changes.value;
  cluster.change(() => {
    cluster.node(0).state = 'down';
    cluster.sendFrom('bob', 'alice', 'missed');
    cluster.horizon = cluster.position;
  });
  await until(() => changes.value > before, 'the signal to reload');
  expect(tab.app.conversations.value).toHaveLength(1);
});

const startTwoNodeCluster = (): void => {
  cluster = new FakeCluster(2);
  for (const name of ['alice', 'bob']) cluster.addPerson(name);
  browser = FakeBrowser.of(cluster);
};

// Kills the up-to-date node, so that reads go to the lagging node. Also makes all nodes unwritable, as in a
// cluster that has lost its quorum.
const failOverToLaggingNode = (): void => {
  cluster.change(() => {
    for (const node of cluster.nodes) node.writable = false;
    cluster.node(0).state = 'down';
  });
};
const heal = (): void => {
  cluster.change(() => {
    for (const node of cluster.nodes)
      Object.assign(node, { writable: true, state: 'up', appliedTo: undefined });
  });
};

test('a conversation loaded from a lagging node is completed when the cluster recovers', async () => {
  startTwoNodeCluster();
  cluster.node(1).appliedTo = cluster.sendFrom('bob', 'alice', 'one').id;
  for (const body of ['two', 'three']) cluster.sendFrom('bob', 'alice', body);
  const tab = openTab();
  await tab.signIn('alice'); // The up-to-date node serves the login.
  await until(() => browser.knownNodes === 2 && cluster.streams.get(cluster.node(0).origin) === 1);
  failOverToLaggingNode();
  await until(() => tab.app.connection.value.kind === 'read_only');
  const timeline = await tab.open('bob');
  expect(bodies(timeline)).toEqual(['one']);
  // The "New messages" divider appears although the lagging node has not returned the later messages.
  await until(() => timeline.firstUnreadKey.value !== null);
  heal();
  await until(() => bodies(timeline).join() === 'one,two,three');
  cluster.sendFrom('bob', 'alice', 'four');
  await until(() => bodies(timeline).join() === 'one,two,three,four');
});

test('an older response rolls back neither the conversation list nor the unread counts', async () => {
  startTwoNodeCluster();
  cluster.node(1).appliedTo = cluster.sendFrom('bob', 'alice', 'one').id;
  const [, three] = ['two', 'three'].map((body) => cluster.sendFrom('bob', 'alice', body));
  const tab = openTab();
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  await until(() => tab.app.totalUnread.value === 3 && browser.knownNodes === 2);
  const counts = new Set<number>();
  const lines = new Set<string | undefined>();
  const stops = [
    tab.app.totalUnread.subscribe((count) => {
      counts.add(count);
    }),
    tab.app.conversations.subscribe(() => {
      lines.add(tab.row('bob')?.lastLine);
    }),
    timeline.messages.subscribe((messages) => {
      // Fail over after the deletion event has arrived, but before the app reloads its lists because of that event.
      if (messages.length === 2 && cluster.node(0).writable) failOverToLaggingNode();
    }),
  ];
  cluster.deleteBy('alice', [three!.id]);
  // Give the outdated responses a chance to change the display: wait until the lagging node has served four
  // stale reads in all. `staleReads` is one total for reads of messages, conversations and unread counts.
  await until(() => cluster.node(1).staleReads >= 4);
  heal();
  await until(() => tab.app.totalUnread.value === 2 && tab.row('bob')?.lastLine === 'two');
  for (const stop of stops) stop();
  expect([[...counts], [...lines], bodies(timeline)]).toEqual([
    [3, 2],
    ['three', 'two'],
    ['one', 'two'],
  ]);
});

test('an older response does not roll back an open conversation', async () => {
  startTwoNodeCluster();
  cluster.node(1).appliedTo = cluster.sendFrom('bob', 'alice', 'one').id;
  for (const body of ['two', 'three']) cluster.sendFrom('bob', 'alice', body);
  const before = openTab();
  await before.signIn('alice');
  await until(() => browser.knownNodes === 2);
  before.close();
  let release: () => void = () => undefined;
  const shown = new Promise<void>((resolve) => {
    release = resolve;
  });
  // Delay the response to getUnreadCounts until the conversation's messages have loaded. That response makes
  // the app load the messages again, and this time the lagging node answers.
  cluster.onCall = (_, name) => (name === 'getUnreadCounts' ? shown : undefined);
  const tab = openTab();
  await until(() => tab.app.session.value.kind === 'signed_in');
  const timeline = await tab.open('bob');
  const lengths = new Set<number>();
  const stop = timeline.messages.subscribe((messages) => {
    lengths.add(messages.length);
  });
  cluster.onCall = (_, name) => {
    if (name === 'listMessages' && cluster.node(0).writable) failOverToLaggingNode();
    return undefined;
  };
  const stale = cluster.node(1).staleReads;
  release();
  await until(() => cluster.node(1).staleReads > stale);
  cluster.sendFrom('bob', 'alice', 'four');
  heal();
  await until(() => bodies(timeline).join() === 'one,two,three,four');
  stop();
  expect([...lengths]).toEqual([3, 4]);
});

test('an older response does not roll back the messages around a jump', async () => {
  startTwoNodeCluster();
  const ids = Array.from({ length: 200 }, (_, at) => cluster.sendFrom('alice', 'bob', String(at)).id);
  cluster.node(1).appliedTo = ids[60];
  const tab = openTab();
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  await until(() => browser.knownNodes === 2 && tab.app.connection.value.kind === 'live');
  await timeline.jumpTo(ids[60]!);
  const shown = bodies(timeline);
  expect(shown.at(-1)).toBe('80');
  // A refresh reads the newest messages first, and then those around the jump. The lagging node answers the second read.
  let reads = 0;
  cluster.onCall = (_, name) => {
    if (name === 'listMessages' && ++reads === 2) failOverToLaggingNode();
    return undefined;
  };
  await asInstanceOf(ConversationTimeline, timeline).refresh();
  expect(reads).toBeGreaterThan(2);
  expect(bodies(timeline)).toEqual(shown);
});

test('the feed reports how far back its buffered events reach', () => {
  const origin = cluster.node(0).origin;
  const tab = openTab();
  const platform = browser.platform(tab, origin);
  const caller = new FailoverCaller(new Nodes(origin), cluster.transport, new RequestIds());
  const resyncs: bigint[] = [];
  const handler = {
    onEvent: () => undefined,
    onSent: () => undefined,
    onTyping: () => undefined,
    reload: (position: bigint) => {
      resyncs.push(position);
    },
    onSessionEnd: () => undefined,
  };
  const others = new TabGroup(platform, 'somebody');
  const feed = new EventFeed(platform, caller, others, handler, () => undefined);
  const receive = (position: bigint): void => {
    feed.onResponse(
      create(WatchResponseSchema, { position, event: { case: 'message', value: {} } }),
      position - 1n,
    );
  };
  feed.startAt(100n, cluster.clusterId);
  expect([feed.hasAllSince(99n), feed.hasAllSince(100n)]).toEqual([false, true]);
  for (let position = 101n; position <= 2_200n; ++position) receive(position);
  // The feed has dropped its oldest events, and hasAllSince() reflects that.
  const from = feed.since(0n)[0]!.position;
  expect(from).toBeGreaterThan(101n);
  expect([feed.hasAllSince(100n), feed.hasAllSince(from - 2n), feed.hasAllSince(from - 1n)]).toEqual([
    false,
    false,
    true,
  ]);
  expect([feed.hasDiscardedSince(from - 2n), feed.hasDiscardedSince(from - 1n)]).toEqual([true, false]);
  feed.onResync(3_000n, cluster.clusterId);
  expect([feed.hasDiscardedSince(2_199n), feed.hasDiscardedSince(2_200n)]).toEqual([true, false]);
  expect([feed.hasAllSince(2_999n), feed.hasAllSince(3_000n), resyncs]).toEqual([false, true, [3_000n]]);
  // The app has loaded its lists at position 3,010, which is ahead of the feed. The feed skips to that position, so it
  // does not claim to have the events before it.
  feed.startAt(3_010n, cluster.clusterId);
  receive(3_005n);
  receive(3_011n);
  expect([feed.hasAllSince(3_009n), feed.hasAllSince(3_010n)]).toEqual([false, true]);
  feed.close();
  others.close();
});

test('a retried logout does not end a session that another tab has started', async () => {
  const [first, second] = [openTab(), openTab()];
  await first.signIn('alice');
  await second.isLive();
  // The logout gets no response.
  cluster.onCall = (_, name) =>
    name === 'logOut' ? Promise.reject(new TypeError('fetch failed')) : undefined;
  const leaving = first.app.logOut();
  expect(await second.app.logIn('bob', 'password')).toMatchObject({ ok: true });
  await until(() =>
    tabs.every((tab) => tab.app.session.value.kind === 'signed_in' && tab.app.session.value.name === 'bob'),
  );
  cluster.onCall = undefined;
  expect(await leaving).toMatchObject({ ok: false, reason: 'SIGNED_OUT' });
  await second.isLive();
  expect(cluster.logOuts).toEqual([]);
  expect(tabs.map((tab) => tab.app.session.value)).toMatchObject([{ name: 'bob' }, { name: 'bob' }]);
});

test('a logout whose response is lost counts as confirmed once a node reports that the session has ended', async () => {
  const tab = openTab();
  await tab.signIn('alice');
  let attempts = 0;
  cluster.onCall = (_, name) =>
    name === 'logOut'
      ? Promise.reject(
          ++attempts === 1 ? new TypeError('fetch failed') : refusal(Code.Unauthenticated, 'SESSION_ENDED'),
        )
      : undefined;
  expect(await tab.app.logOut()).toMatchObject({ ok: true });
});

test("a deletion is not retried with the next account's token", async () => {
  const asked: string[] = [];
  cluster.refuseDelete = (name) => {
    asked.push(name);
    return name === 'alice' ? refusal(Code.Unavailable, 'GIVEN_UP', { outcome: Outcome.UNKNOWN }) : undefined;
  };
  const tab = openTab();
  await tab.signIn('alice');
  cluster.sendFrom('bob', 'alice', 'hello');
  const timeline = await tab.open('bob');
  await until(() => timeline.messages.value.length === 1);
  const removing = timeline.remove(timeline.messages.value.map((message) => message.key));
  await until(() => asked.length > 0);
  await tab.signIn('bob');
  expect(await removing).toMatchObject({ ok: false, unknown: true, reason: 'SIGNED_OUT' });
  expect(asked).not.toContain('bob');
  expect(bodies(await tab.open('alice'))).toEqual(['hello']);
});

test('a deletion in several batches stops when another account logs in', async () => {
  const asked: string[] = [];
  cluster.refuseDelete = (name) => {
    asked.push(name);
    return undefined;
  };
  for (let number = 0; number < 1_001; ++number) cluster.sendFrom('bob', 'alice', number.toString());
  cluster.markReadBy(
    'alice',
    cluster.messages.map((message) => message.id),
  );
  const tab = openTab();
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  const keys = new Set<string>();
  const note = (): void => {
    for (const message of timeline.messages.value) keys.add(message.key);
  };
  note();
  while (timeline.hasOlder.value) {
    await timeline.loadOlder();
    note();
  }
  expect(keys.size).toBe(1_001);
  // Deleting 1,001 messages takes two calls. Delay the first call until Bob has logged in in place of Alice.
  let next: Promise<void> | undefined;
  cluster.onCall = (_, name) => (name === 'deleteMessages' ? (next ??= tab.signIn('bob')) : undefined);
  expect(await timeline.remove([...keys])).toMatchObject({ ok: false, reason: 'SIGNED_OUT' });
  await next;
  expect(asked).toEqual(['alice']);
});
