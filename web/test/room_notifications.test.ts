// Tests of notifications for messages in rooms, and of notification levels. To check without sleeping that a message
// causes no notification, a test sends a direct message from Carol after it, and waits for that message's notification.
import { expect, test } from 'vitest';

import { until } from './fake_browser';
import { TeamFixture } from './team_fixture';

async function start() {
  const chat = new TeamFixture();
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

test('at the level "mentions", a direct conversation notifies only of quotes and threads', async () => {
  const { chat, shown } = await start();
  const { id, senderId, conversationId } = chat.cluster.sendFrom('alice', 'bob', 'mine');
  await chat.team.preferences.setLevel(conversationId, 'mentions');
  const chatter = chat.cluster.sendFrom('bob', 'alice', 'chatter');
  expect(await shown()).toEqual([]);
  chat.cluster.sendFrom('bob', 'alice', 'answer', { replyTo: { messageId: id, senderId } });
  expect(await shown()).toEqual(['bob: answer']);
  chat.cluster.sendFrom('bob', 'alice', 'more', { threadId: chatter.id, threadOnly: true });
  expect(await shown()).toEqual([expect.stringContaining(': more')]);
});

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
