import { expect, test } from 'vitest';
import type { ConversationRow } from '../../src/model/contract/app';
import { barsOf, ceilingOf, timeToX, type Box } from '../../src/ui/cluster/chart_geometry';
import { quorumOf, roleName, summarizeCluster } from '../../src/ui/cluster/cluster_summary';
import { colorOf, initialsOf, kAvatarColors } from '../../src/ui/controls/avatar_initials';
import { fragmentOf, parseRoute } from '../../src/ui/state/routes';
import { bannerText, tabTitle, waitingText } from '../../src/ui/text/labels';
import { nextUnread } from '../../src/ui/sidebar/sections';
import { selectedIndex, matchingRows, patternTest } from '../../src/ui/text/name_matching';
import { clusterView } from '../views/scripted_app';

const row = (peer: string, unread = 0): ConversationRow => ({
  key: peer,
  peer,
  peerGone: false,
  lastLine: '',
  lastMine: false,
  unread,
  forMe: unread,
  hasDraft: false,
  favorite: false,
  level: 'all',
  queued: 0,
});

test('a pattern matches by substring or glob, and is never treated as a regular expression', () => {
  const rows = [row('bob'), row('abob'), row('bobby.tables', 2), row('carol')];
  expect(matchingRows(rows, 'bob').map((found) => found.peer)).toEqual(['bob', 'bobby.tables', 'abob']);
  expect(matchingRows(rows, '')).toEqual(rows); // The rows keep their order.
  expect(matchingRows(rows, 'Bobby T').map((found) => found.peer)).toEqual(['bobby.tables']);
  expect(matchingRows(rows, 'b*b').map((found) => found.peer)).toEqual(['bob']);
  expect(['li-w*', 'li-[a-w]*', 'li.w*'].map((pattern) => patternTest(pattern)('li-wei'))).toEqual([
    true,
    true,
    false,
  ]);
  expect(
    ['a?c', 'a[bx]c', 'a[!x]c', 'a.c', '(z', 'a[z-a]c', '[', '*'].map((pattern) =>
      patternTest(pattern)('abc'),
    ),
  ).toEqual([true, true, true, false, false, false, false, true]);
});

test('Enter opens the manual selection, else an exact match, else the first choice once the search has settled', () => {
  const choice = (name: string, gone = false) => ({ key: `${name}${String(gone)}`, peer: { name }, gone });
  const choices = [choice('bobby'), choice('bob', true), choice('bob')];
  expect([
    selectedIndex(choices, 'bob', null, false),
    selectedIndex(choices, '@bob', null, true),
    selectedIndex(choices, 'bob', 'bobbyfalse', true),
  ]).toEqual([2, 2, 0]);
  expect([
    selectedIndex(choices, 'bo', null, false),
    selectedIndex(choices, 'bo', null, true),
    selectedIndex([], 'bo', null, true),
  ]).toEqual([-1, 0, -1]);
  // The item that the user has selected stays selected, even if an inserted item moves it to another index.
  expect(selectedIndex([choice('carl'), ...choices], 'bo', 'bobbyfalse', true)).toBe(1);
});

test('the next unread conversation is found in both directions, wrapping around', () => {
  const rows = [row('a'), row('b', 1), row('c'), row('d', 2)];
  expect(
    [
      nextUnread(rows, 2, 1),
      nextUnread(rows, 3, 1),
      nextUnread(rows, 1, -1),
      nextUnread(rows, -1, -1),
      nextUnread(rows, -1, 1),
    ].map((found) => found?.peer),
  ).toEqual(['d', 'b', 'd', 'd', 'b']);
  expect(nextUnread([row('a'), row('b', 1)], 1, 1)).toBeNull();
  expect(nextUnread([], -1, 1)).toBeNull();
});

test('the next unread conversation is never one that is muted completely', () => {
  const rows = [row('a'), { ...row('b', 1), level: 'nothing' as const }, row('c', 1)];
  expect(nextUnread(rows, 0, 1)?.peer).toBe('c');
});

test('a route survives conversion to a URL fragment and back', () => {
  for (const place of [
    { cluster: false },
    { cluster: true },
    { peer: 'bob', cluster: false },
    { peer: 'cluster', cluster: false },
    { peer: 'cluster', cluster: true },
    { peer: '#thread', conversationId: 4n, threadId: 9n, cluster: true },
    { peer: 'bob', threadId: 9n, cluster: false },
    { screen: 'saved' as const, cluster: true },
    { messageId: 89n, cluster: false },
    { peer: 'a/ b%', conversationId: 18_446_744_073_709_551_615n, cluster: true },
  ]) {
    expect(parseRoute(fragmentOf(place))).toEqual(place);
  }
  for (const odd of ['', '#', '#/x', '#/with', '#/with/', '#/with/%E0%A4%A'])
    expect(parseRoute(odd)).toEqual({ cluster: false });
});

test('a message link survives trailing punctuation, and a damaged one has the id zero', () => {
  expect(parseRoute('#/message/89).').messageId).toBe(89n);
  expect(parseRoute('#/message/89/activity')).toEqual({ messageId: 89n, isActivity: true, cluster: false });
  for (const damaged of ['#/message', '#/message/', '#/message/8x', '#/message/18446744073709551616'])
    expect(parseRoute(damaged).messageId).toBe(0n);
});

test('the banner describes problems without jargon, and is absent while connected', () => {
  expect([bannerText('live'), bannerText('connecting')]).toEqual([null, null]);
  expect(bannerText('read_only')).toEqual({
    tone: 'warning',
    headline: "Messages can't be sent right now.",
    detail: 'You can keep writing. Messages will be sent later.',
  });
  for (const kind of ['read_only', 'reconnecting', 'offline'] as const)
    expect(JSON.stringify(bannerText(kind))).not.toMatch(/node|majority|cluster|leader|term|queue/iu);
  expect([waitingText(0), waitingText(1), waitingText(2_000)]).toEqual([
    '',
    '1 message waiting',
    '2,000 messages waiting',
  ]);
  expect([tabTitle(0), tabTitle(3), tabTitle(1_000)]).toEqual(['Parley', '(3) Parley', '(999+) Parley']);
});

test('the cluster summary counts only voters, and states how many more may fail', () => {
  expect(summarizeCluster(clusterView())).toMatchObject({
    tone: 'good',
    detail: 'Node 2 is the leader in term 7. The cluster can tolerate 2 more failures.',
  });
  expect(summarizeCluster(clusterView({}, [3, 4]))).toMatchObject({
    tone: 'warning',
    detail: 'Node 2 is the leader in term 7. One more failure will stop sending.',
  });
  expect(summarizeCluster(clusterView({ writable: false, leaderId: 0 }, [2, 3, 4]))).toMatchObject({
    headline: 'Read-only: no majority',
  });
  expect(summarizeCluster(clusterView({ writable: false, leaderId: 0 }, [2]))).toMatchObject({
    headline: 'Electing a leader…',
  });
  expect(summarizeCluster(clusterView({ writable: false, disksFull: true })).headline).toBe(
    'Read-only: the disks are full',
  );
  expect(summarizeCluster(clusterView({ reachable: false })).headline).toBe('No node is responding');
  const nodes = clusterView().nodes.map((node) => ({ ...node, voter: node.id < 5 }));
  expect(quorumOf(nodes)).toEqual({ voters: 4, healthy: 4, needed: 3 });
});

test('the cluster summary includes learners, both catching up and down', () => {
  const view = clusterView({}, [4, 5]);
  const [leader, fourth] = [view.nodes[1]!, view.nodes[3]!];
  const shrunk = { ...view, nodes: view.nodes.map((node) => ({ ...node, voter: node.id < 4 })) };
  expect(summarizeCluster(shrunk)).toEqual({
    tone: 'warning',
    headline: 'Degraded: 3 of 5 nodes are healthy',
    detail: 'Node 2 is the leader in term 7. The cluster can tolerate one more failure.',
  });
  const grown = {
    ...clusterView(),
    nodes: clusterView().nodes.map((node) => ({ ...node, voter: node.id < 5 })),
  };
  expect(summarizeCluster(grown)).toEqual({
    tone: 'good',
    headline: 'All 5 nodes are healthy',
    detail:
      'Node 2 is the leader in term 7. The cluster can tolerate one more failure. Node 5 is catching up and is not a voter yet.',
  });
  expect(
    [leader, fourth, { ...fourth, voter: false }, { ...fourth, voter: false, healthy: true }].map(roleName),
  ).toEqual(['Leader', 'Down', 'Down', 'Learner']);
});

test('a reporting node that is unhealthy does not count as healthy in a writable cluster', () => {
  const nodes = clusterView().nodes.map((node) => ({
    ...node,
    healthy: node.id !== 1,
    isReporter: node.id === 1,
  }));
  expect(summarizeCluster({ ...clusterView(), nodes }).headline).toBe('Degraded: 4 of 5 nodes are healthy');
});

test('the cluster summary explains why the second of two nodes is not a voter', () => {
  const nodes = clusterView()
    .nodes.slice(0, 2)
    .map((node) => ({ ...node, voter: node.id === 2 }));
  expect(summarizeCluster({ ...clusterView(), nodes }).detail).toContain(
    'Node 1 keeps a copy, and becomes a voter when a third node joins.',
  );
});

test('the chart puts the newest second at the right edge and every bar inside its frame', () => {
  const box: Box = { width: 634, height: 150, left: 30, right: 4, top: 20, bottom: 20 };
  expect([0, 1, 7, 10, 11, 250, 999].map((value) => ceilingOf([value]))).toEqual([
    1, 1, 8, 10, 20, 300, 1_000,
  ]);
  const bars = barsOf([0, 5, 10], box);
  expect(bars.map((bar) => bar.height)).toEqual([0, 55, 110]);
  expect(bars[2]!.x + bars[2]!.width).toBeLessThanOrEqual(box.width - box.right);
  expect(
    barsOf(
      Array.from({ length: 90 }, () => 3),
      box,
    ),
  ).toHaveLength(60);
  expect([
    timeToX(60_000, 60_000, box),
    timeToX(0, 60_000, box),
    timeToX(0, 60_001, box),
    timeToX(70_000, 60_000, box),
  ]).toEqual([630, 30, null, 630]);
});

test('initials work in any script, and similar names get different colours', () => {
  const initials = {
    ada: 'AD',
    'li.wei': 'LW',
    'grace-h': 'GH',
    eleni_p: 'EP',
    x: 'X',
    user17: 'U7',
    'a-name-of-thirty-two-characters-1': 'A1',
    '42': '4',
    '.': '?',
    анна: 'АН',
    'שרה כהן': 'ש',
    王小明: '王',
    'e\u0301mile': 'E\u0301M',
    ßa: 'ßA',
    محمد: 'م',
  };
  for (const [name, its] of Object.entries(initials)) expect(initialsOf(name), name).toBe(its);
  const names = Array.from({ length: 600 }, (_, index) => `user${String(index)}`);
  const counts = names.reduce(
    (all, name) => all.set(colorOf(name), (all.get(colorOf(name)) ?? 0) + 1),
    new Map<number, number>(),
  );
  expect(counts.size).toBe(kAvatarColors);
  expect(Math.max(...counts.values())).toBeLessThan(2 * (600 / kAvatarColors));
  const team = [
    'amara',
    'bjorn.larsen',
    'chiamaka',
    'dmitri',
    'eleni_p',
    'farid',
    'grace-h',
    'hiroshi',
    'ines',
    'jonas.w',
    'kofi',
    'lena',
  ];
  expect(new Set(team.map((name) => `${initialsOf(name)}${String(colorOf(name))}`)).size).toBe(team.length);
});
