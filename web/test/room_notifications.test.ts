// Tests of notifications for messages in rooms, and of notification levels. A test can check without sleeping
// that a room message causes no notification. After the room message, the test sends a direct message from
// Carol, and waits for the notification of Carol's message. Any notification of the earlier room message
// would have appeared by then.
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

import { until } from './fake_browser';
import { TeamFixture } from './team_fixture';

async function start({ group = false } = {}) {
  const chat = new TeamFixture({ group });
  await chat.signIn();
  // Returns the notifications since the last call, except those for Carol's direct messages.
  const shown = async (): Promise<string[]> => {
    chat.cluster.sendFrom('carol', 'alice', 'last');
    await until(() => chat.browser.notifications.some(({ peer }) => peer === 'carol'));
    const all = chat.browser.notifications.splice(0);
    return all.filter(({ peer }) => peer !== 'carol').map(({ title, body }) => `${title}: ${body}`);
  };
  return { chat, shown };
}

test('mentions, replies, followed threads and mentions added by an edit notify, and chatter does not', async () => {
  const { chat, shown } = await start();
  const [mine, other] = [chat.post('mine', {}, 'alice'), chat.post('chatter')];
  chat.post('elsewhere', { threadId: other }, 'carol');
  expect(await shown()).toEqual([]);
  chat.post('answer', { replyTo: mine });
  expect(await shown()).toEqual(['bob in #general: answer']);
  chat.post('more', { threadId: mine });
  expect(await shown()).toEqual(['bob in a thread in #general: more']);
  chat.server.edit(other, '**chatter** @alice');
  expect(await shown()).toEqual(['bob in #general: chatter @alice']);
  chat.server.edit(other, 'chatter, corrected @alice');
  expect(await shown()).toEqual([]);
});

test('a mention whose item is created late is counted and notifies once', async () => {
  const { chat, shown } = await start();
  const messageId = chat.post('@alice in a rush');
  chat.server.of('alice').items.length = 0;
  expect(await shown()).toEqual([]);
  expect(chat.team.activity.unreadCount.value).toBe(0);
  chat.server.addLateMention('alice', messageId);
  expect(await shown()).toEqual(['bob in #general: @alice in a rush']);
  expect(chat.team.activity.unreadCount.value).toBe(1);
  chat.server.addLateMention('alice', messageId);
  expect(await shown()).toEqual([]);
});

test('levels decide what notifies, and muting silences @all but not a name', async () => {
  const { chat, shown } = await start();
  await chat.team.rooms.mute(chat.roomId, true);
  chat.post('@all');
  expect(await shown()).toEqual([]);
  chat.post('@alice');
  expect(await shown()).toEqual(['bob in #general: @alice']);
  await chat.team.preferences.setLevel(chat.roomId, 'all');
  chat.post('chatter');
  expect(await shown()).toEqual(['bob in #general: chatter']);
  await chat.team.preferences.setLevel(chat.roomId, 'nothing');
  chat.post('@alice');
  expect(await shown()).toEqual([]);
});

// The tests of Web Push and the CLI use the same examples. tests/support/notification_examples.h explains them.
const kExamples = JSON.parse(
  readFileSync(new URL('../../tests/support/notification_examples.json', import.meta.url), 'utf8'),
) as {
  conversation: 'room' | 'group' | 'direct';
  level: 'default' | 'all' | 'mentions' | 'nothing';
  muted: boolean;
  notifies: string[];
}[];

test.each(kExamples.filter(({ conversation }) => conversation !== 'direct'))(
  'a $conversation follows the shared example for the level $level (muted: $muted)',
  async ({ conversation, level, muted, notifies }) => {
    const { chat, shown } = await start({ group: conversation === 'group' });
    const mine = chat.post('mine', {}, 'alice');
    if (level !== 'default') await chat.team.preferences.setLevel(chat.roomId, level);
    await chat.team.rooms.mute(chat.roomId, muted);
    const notifying: string[] = [];
    const send = async (kind: string, body: string, details = {}) => {
      const id = chat.post(body, details);
      if ((await shown()).length > 0) notifying.push(kind);
      return id;
    };
    const other = await send('plain', 'text');
    await send('mention', '@alice');
    await send('@all', '@all');
    await send('quote', 'text', { replyTo: mine });
    await send('own thread', 'text', { threadId: mine });
    await send('other thread', 'text', { threadId: other });
    expect(notifying).toEqual(notifies);
  },
);

test.each(kExamples.filter(({ conversation }) => conversation === 'direct'))(
  'a direct conversation follows the shared example for the level $level',
  async ({ level, notifies }) => {
    const { chat, shown } = await start();
    const mine = chat.cluster.sendFrom('alice', 'bob', 'mine');
    if (level !== 'default') await chat.team.preferences.setLevel(mine.conversationId, level);
    const notifying: string[] = [];
    const send = async (kind: string, details = {}) => {
      const { id } = chat.cluster.sendFrom('bob', 'alice', 'text', details);
      if ((await shown()).length > 0) notifying.push(kind);
      return id;
    };
    const other = await send('plain');
    await send('quote', { replyTo: { messageId: mine.id, senderId: mine.senderId } });
    await send('own thread', { threadId: mine.id, threadOnly: true });
    await send('other thread', { threadId: other, threadOnly: true });
    expect(notifying).toEqual(notifies);
  },
);

test('a notification follows an edit of its message, and closes when the message is deleted', async () => {
  const { chat } = await start();
  chat.post('@alice first');
  const messageId = chat.post('@alice the code is 4821');
  await until(() => chat.browser.notifications.length > 0);
  expect(chat.browser.notifications.at(-1)).toMatchObject({ messageId, isActivity: true });
  chat.server.edit(messageId, '@alice ask me');
  await until(() => chat.browser.notifications.at(-1)?.body === '@alice ask me');
  chat.server.edit(messageId, '');
  await until(() => chat.browser.notifications.length === 0);
});

test('nothing notifies or sounds during quiet hours', async () => {
  const { chat, shown } = await start();
  const minute = new Date().getUTCHours() * 60 + new Date().getUTCMinutes();
  const hours = { startMinute: (minute + 1_380) % 1_440, endMinute: (minute + 60) % 1_440, timeZone: 'UTC' };
  await chat.team.preferences.setQuietHours(hours);
  chat.post('@alice');
  await until(() => chat.browser.convertedTexts.length > 0);
  expect([chat.browser.notifications, chat.browser.soundCount]).toEqual([[], 0]);
  await chat.team.preferences.setQuietHours(undefined);
  expect(await shown()).toEqual([]);
});
