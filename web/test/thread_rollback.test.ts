// Tests that a lagging node cannot roll back the state of an open thread, but that the thread does accept the
// older state of a cluster that was restored from a backup.
import { clone, create } from '@bufbuild/protobuf';
import { expect, test, vi } from 'vitest';

import { MessageSchema, WatchResponseSchema } from '../src/gen/parley/v1/api_pb';
import { OpenThread } from '../src/model/messages/thread_timeline';
import { asInstanceOf, until } from './fake_browser';
import { loaded, TeamFixture } from './team_fixture';

async function openThread() {
  const fixture = new TeamFixture();
  const { cluster, server } = fixture;
  const threadId = fixture.post('first');
  await fixture.signIn();
  const thread = asInstanceOf(OpenThread, await loaded(fixture.tab.app.openThread(fixture.peer, threadId)));

  // Records the thread's current state. The returned function refreshes the thread from that state.
  const recordState = (): (() => Promise<void>) => {
    const { position } = cluster;
    const { message, ...rest } = server.getThread(server.account('alice'), { threadId } as never);
    const state = { ...rest, message: clone(MessageSchema, message) };
    return () => {
      vi.spyOn(server, 'getThread').mockReturnValue(state);
      for (const node of cluster.nodes) node.appliedTo = position;
      return thread.refresh();
    };
  };

  // Stops all nodes, runs `act`, and starts the nodes again.
  const duringOutage = async (act: () => void): Promise<void> => {
    cluster.change(() => cluster.nodes.forEach((node) => (node.state = 'down')));
    await until(() => fixture.tab.app.connection.value.kind === 'reconnecting');
    act();
    for (const node of cluster.nodes) node.state = 'up';
    await fixture.tab.isLive();
  };
  return { fixture, cluster, server, threadId, thread, recordState, duringOutage };
}

test('a response from a lagging node does not undo following a thread', async () => {
  const { thread, recordState } = await openThread();
  const refreshFromOldState = recordState();
  await thread.setFollowing(true);
  expect(thread.isFollowing.value).toBe(true);
  await refreshFromOldState();
  expect(thread.isFollowing.value).toBe(true);
});

test("an edit of a thread's first message is not rolled back after its event is discarded", async () => {
  const { fixture, cluster, server, threadId, thread, recordState, duringOutage } = await openThread();
  const refreshFromOldState = recordState();
  server.edit(threadId, 'edited');
  await until(() => thread.firstMessage.value?.body === 'edited');
  // The outage below ends in a resync, because the watch cannot resume. The tab then reloads its lists, and
  // refreshes the thread once they have loaded. Hold back the list of rooms to delay that automatic refresh,
  // so that the test sees only the effect of refreshFromOldState().
  let isHeld = true;
  cluster.onCall = (_, name) => (name === 'listRooms' ? until(() => !isHeld) : undefined);
  await duringOutage(() => (cluster.horizon = fixture.post('missed')));
  await refreshFromOldState();
  isHeld = false;
  expect(thread.firstMessage.value?.body).toBe('edited');
});

test("a late edit does not replace the newer text of the last reply in a thread's summary", async () => {
  const { fixture, cluster, server, threadId, thread } = await openThread();
  const replyId = fixture.post('second edit', { threadId });
  const lastReplyText = () => thread.firstMessage.value?.thread?.lastReply?.text;
  await until(() => lastReplyText() === 'second edit');
  await thread.refresh();
  const message = { ...server.find(replyId)!, body: 'first edit' };
  const event = { case: 'messageChanged', value: { message } } as const;
  thread.apply(create(WatchResponseSchema, { position: cluster.position, event }));
  expect(lastReplyText()).toBe('second edit');
});

test('an open thread follows a restored cluster', async () => {
  const { fixture, cluster, thread, duringOutage } = await openThread();
  const backup = cluster.position;
  cluster.position += 1_000n;
  await thread.setFollowing(true);
  const reloads = fixture.calls('getPreferences');
  await duringOutage(() => cluster.restoreTo(backup));
  await until(() => fixture.calls('getPreferences') > reloads, 'the reload');
  await thread.refresh();
  await thread.setFollowing(false);
  expect(thread.isFollowing.value).toBe(false);
});
