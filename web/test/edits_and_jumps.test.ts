// Tests of edited messages, and of jumping to an old message.
import { create } from '@bufbuild/protobuf';
import { expect, onTestFinished, test } from 'vitest';

import { MessageSchema } from '../src/gen/parley/v1/api_pb';
import { MessageWindow } from '../src/model/messages/message_window';
import { bodies, FakeBrowser, until } from './fake_browser';
import { FakeCluster } from './fake_cluster';

test('the newest copy of a message wins in any order of arrival, including in quotes', () => {
  const copy = (body: string, version?: bigint) =>
    create(MessageSchema, { id: 1n, body, ...(version !== undefined && { details: { version } }) });
  const [answer, event, edited] = [copy('answer'), copy('event', 0n), copy('edited', 5n)];
  const reply = MessageWindow.of(
    [create(MessageSchema, { id: 2n, details: { replyTo: { messageId: 1n } } })],
    false,
  );
  for (const [older, newer] of [
    [answer, event],
    [event, edited],
    [answer, edited],
  ] as const) {
    for (const { all } of [reply.with(older).with(newer), reply.with(newer).with(older)]) {
      expect([all[0]?.body, all[1]?.details?.replyTo?.text]).toEqual([newer.body, newer.body]);
    }
  }
  expect(reply.withChanged(edited).all.map(({ details }) => details?.replyTo?.text)).toEqual(['edited']);
});

test('a jump loads only the surrounding messages, and scrolling from there reaches both ends without a gap', async () => {
  const cluster = new FakeCluster();
  for (const name of ['alice', 'bob']) cluster.addPerson(name);
  const ids = Array.from({ length: 1_500 }, (_, at) => cluster.sendFrom('alice', 'bob', String(at)).id);
  const tab = FakeBrowser.of(cluster).openTab();
  onTestFinished(() => {
    tab.close();
  });
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  expect(await timeline.jumpTo(1n)).toMatchObject({ reason: 'MESSAGE_NOT_FOUND' });
  await timeline.jumpTo(ids[600]!);
  expect([bodies(timeline)[0], bodies(timeline).at(-1)]).toEqual(['580', '620']);
  cluster.sendFrom('bob', 'alice', '1500');
  await until(() => timeline.newBelow.value === 1);
  await timeline.loadOlder();
  for (const [has, load, end] of [
    ['hasNewer', 'loadNewer', '1500'],
    ['hasOlder', 'loadOlder', '0'],
  ] as const) {
    while (timeline[has].value) {
      await timeline[load]();
      expect(bodies(timeline).every((body, at, all) => Number(body) === Number(all[0]) + at)).toBe(true);
    }
    expect(bodies(timeline)).toContain(end);
  }
});

test('a later jump replaces an unfinished one, which does not report its message as missing', async () => {
  const cluster = new FakeCluster();
  for (const name of ['alice', 'bob']) cluster.addPerson(name);
  const ids = Array.from({ length: 1_000 }, (_, at) => cluster.sendFrom('alice', 'bob', String(at)).id);
  const tab = FakeBrowser.of(cluster).openTab();
  onTestFinished(() => {
    tab.close();
  });
  await tab.signIn('alice');
  const timeline = await tab.open('bob');
  await timeline.jumpTo(ids[600]!);

  const unfinished = timeline.jumpTo(ids[100]!);
  expect(await timeline.jumpTo(ids[605]!)).toMatchObject({ ok: true }); // This message is loaded already.
  expect(await unfinished).toMatchObject({ ok: false, reason: 'JUMP_SUPERSEDED' });
  expect(bodies(timeline)).toContain('605');
});
