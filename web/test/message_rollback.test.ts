// Tests that a lagging node cannot roll back a timeline's main window, which holds its newest messages, or an
// excerpt, which holds the messages around the target of a jump. One fake node plays both the lagging and the
// up-to-date nodes, so that a test decides how current each response is.
import { afterEach, beforeEach, expect, test } from 'vitest';

import { ConversationTimeline } from '../src/model/messages/timeline';
import { asInstanceOf, bodies, FakeBrowser, until, type Tab } from './fake_browser';
import { FakeCluster } from './fake_cluster';

let cluster: FakeCluster;
let tab: Tab;
let timeline: ConversationTimeline;
let ids: bigint[]; // The message with the id `ids[n]` has the body n.
let beforeDeletions: bigint;
let afterFirstDeletion: bigint;

// Makes the node answer reads with its state as of `position`, or with its newest state if `position` is undefined.
function answerAsOf(position: bigint | undefined): void {
  cluster.node(0).appliedTo = position;
}

async function refreshAsOf(position: bigint | undefined): Promise<void> {
  answerAsOf(position);
  await timeline.refresh();
}

// Forces a resync, which makes the tab discard its buffered events. Afterwards the node lags: it answers
// reads with its state as of message 990.
async function resync(): Promise<void> {
  const node = cluster.node(0);
  cluster.change(() => (node.state = 'down'));
  answerAsOf(ids[990]);
  await until(() => tab.app.connection.value.kind === 'reconnecting');
  cluster.horizon = cluster.sendFrom('alice', 'bob', 'missed').id;
  node.state = 'up';
  await tab.isLive();
}

// Opens a conversation at a lagging node. Some of its messages are deleted before the user logs in, so the tab
// never receives those deletions as events. Only a response from an up-to-date node shows them as deleted.
beforeEach(async () => {
  cluster = new FakeCluster(1);
  for (const name of ['alice', 'bob']) cluster.addPerson(name);
  ids = Array.from({ length: 1_000 }, (_, at) => cluster.sendFrom('alice', 'bob', String(at)).id);
  beforeDeletions = cluster.position;
  cluster.deleteBy('alice', [ids[970]!]);
  afterFirstDeletion = cluster.position;
  cluster.deleteBy('alice', [ids[30]!, ids[110]!, ids[910]!, ids[925]!]);
  tab = FakeBrowser.of(cluster).openTab();
  await tab.signIn('alice');
  answerAsOf(ids[990]);
  timeline = asInstanceOf(ConversationTimeline, await tab.open('bob'));
});
afterEach(() => {
  tab.close();
});

test('an excerpt that is newer than the main window is not rolled back', async () => {
  answerAsOf(undefined);
  await timeline.jumpTo(ids[35]!);
  await refreshAsOf(beforeDeletions);
  expect(bodies(timeline)).toContain('35');
  expect(bodies(timeline)).not.toContain('30');
});

test.each([
  { load: 'loadOlder', target: 60, deleted: '30', neighbor: '31' },
  { load: 'loadNewer', target: 80, deleted: '110', neighbor: '111' },
] as const)('a page from $load is not rolled back', async ({ load, target, deleted, neighbor }) => {
  await timeline.jumpTo(ids[target]!);
  answerAsOf(undefined);
  await timeline[load]();
  await refreshAsOf(beforeDeletions);
  expect(bodies(timeline)).toContain(neighbor);
  expect(bodies(timeline)).not.toContain(deleted);
});

test('a page from a lagging node does not allow a rollback of the other pages', async () => {
  answerAsOf(undefined);
  await timeline.jumpTo(ids[35]!);
  answerAsOf(ids[990]);
  await timeline.loadNewer();
  await refreshAsOf(beforeDeletions);
  expect(bodies(timeline)).toContain('60');
  expect(bodies(timeline)).not.toContain('30');
});

test('an excerpt is not rolled back after it is merged into the main window', async () => {
  answerAsOf(undefined);
  await timeline.jumpTo(ids[920]!);
  await timeline.loadNewer();
  await refreshAsOf(beforeDeletions);
  expect(bodies(timeline)).toEqual(expect.arrayContaining(['911', '960']));
  expect(bodies(timeline)).not.toContain('910');
});

// The refresh loads so many messages that the main window then covers the excerpt.
test('a merge with a main window that covers the excerpt keeps the shown messages', async () => {
  answerAsOf(undefined);
  await timeline.jumpTo(ids[700]!);
  const shown = bodies(timeline);
  await timeline.refresh();
  expect(bodies(timeline)).toEqual(shown);
});

test('a merge with an outdated main window does not roll back the excerpt', async () => {
  answerAsOf(undefined);
  await timeline.jumpTo(ids[900]!);
  await refreshAsOf(beforeDeletions);
  await timeline.loadNewer();
  expect(bodies(timeline)).toContain('911');
  expect(bodies(timeline)).not.toContain('910');
});

test('a page from a lagging node does not roll back the main window in a merge', async () => {
  timeline.close();
  answerAsOf(afterFirstDeletion);
  timeline = asInstanceOf(ConversationTimeline, await tab.open('bob'));
  answerAsOf(undefined);
  await timeline.jumpTo(ids[935]!);
  answerAsOf(beforeDeletions);
  await timeline.loadNewer();
  expect(bodies(timeline)).toEqual(expect.arrayContaining(['935', '971']));
  expect(bodies(timeline)).not.toContain('970');
});

// Delays the response to loadOlder() until the user has jumped. The jump loads an excerpt around its target.
// After a jump to message 915, that excerpt is still open when the delayed response arrives. After a jump to
// 935, the excerpt has already merged into the main window by then.
test.each([915, 935])('an older page that arrives after a jump to %i rolls nothing back', async (target) => {
  let isHeld = false;
  let hasJumped = false;
  cluster.onCall = (_, name) => {
    if (name !== 'listMessages' || isHeld) return undefined;
    isHeld = true;
    return until(() => hasJumped);
  };
  const olderPage = timeline.loadOlder();
  await until(() => isHeld);
  answerAsOf(undefined);
  await timeline.jumpTo(ids[target]!);
  answerAsOf(beforeDeletions);
  hasJumped = true;
  await olderPage;
  answerAsOf(undefined);
  await timeline.loadNewer();
  expect(bodies(timeline)).toEqual(expect.arrayContaining(['924', '926']));
  expect(bodies(timeline)).not.toContain('925');
});

test('an older page of the main window is not rolled back', async () => {
  answerAsOf(undefined);
  await timeline.loadOlder();
  await timeline.loadOlder();
  await refreshAsOf(beforeDeletions);
  expect(bodies(timeline)).toContain('909');
  expect(bodies(timeline)).not.toContain('910');

  // An up-to-date response is still accepted.
  await refreshAsOf(undefined);
  expect(bodies(timeline)).not.toContain('970');
});

test('the newer pages of a reload are not rolled back', async () => {
  let reads = 0;
  cluster.onCall = (_, name) => {
    if (name === 'listMessages') answerAsOf(++reads === 1 ? undefined : ids[995]);
    return undefined;
  };
  await timeline.refresh();
  expect(reads).toBe(2);
  cluster.onCall = undefined;
  await refreshAsOf(beforeDeletions);
  expect(bodies(timeline)).toContain('971');
  expect(bodies(timeline)).not.toContain('970');
});

test('an event that was applied to the main window after a gap is not rolled back', async () => {
  const beforeEvent = cluster.position;
  // Hold back all reloads, so that the main window still lacks the messages after number 990 when the
  // deletion event arrives.
  let isHeld = true;
  cluster.onCall = (_, name) => (name === 'listMessages' ? until(() => !isHeld) : undefined);
  answerAsOf(undefined);
  cluster.deleteBy('alice', [ids[980]!]);
  await until(() => !bodies(timeline).includes('980'));
  await resync();
  isHeld = false;
  await refreshAsOf(beforeEvent);
  expect(bodies(timeline)).toContain('981');
  expect(bodies(timeline)).not.toContain('980');
});

test('an event that was applied to an excerpt is not rolled back', async () => {
  await timeline.jumpTo(ids[60]!);
  const beforeEvent = cluster.position;
  answerAsOf(undefined);
  cluster.deleteBy('alice', [ids[61]!]);
  await until(() => !bodies(timeline).includes('61'));
  await resync();
  await refreshAsOf(beforeEvent);
  expect(bodies(timeline)).toContain('60');
  expect(bodies(timeline)).not.toContain('61');
});

test('an excerpt from a lagging node catches up when the node does', async () => {
  await timeline.jumpTo(ids[35]!);
  await refreshAsOf(beforeDeletions);
  expect(bodies(timeline)).toContain('30');
  answerAsOf(undefined);
  await until(() => !bodies(timeline).includes('30'));
  expect(bodies(timeline)).toContain('35');
});
