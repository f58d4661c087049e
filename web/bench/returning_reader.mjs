// Checks that a reader who returns to a large chat reaches each message that is meant for them with one click
// on the Activity screen.
//
//   node bench/returning_reader.mjs PARLEYD
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { chromium, expect as expectByDefault } from '@playwright/test';

import { call, kBigRoom, kPassword, kReader, seedChat, startNode } from './seeded_chat.mjs';

const expect = expectByDefault.configure({ timeout: 30_000 });
const kChatterMessages = 500;

// Sends mentions, replies and a direct message to the reader, with many other messages in between. Returns
// the texts that are meant for the reader, with the reader's @name removed from them.
async function sendWhileReaderIsAway(origin, { tokens: [reader, writer], roomIds }) {
  const send = async (token, message) =>
    (await call(origin, 'MessageService/SendMessage', message, token)).position;
  const [roomId, otherRoomId] = [roomIds.get(kBigRoom), roomIds.get('team-57')];
  const question = await send(reader, { roomId, body: 'Who has the key?' });
  const plan = await send(reader, { roomId: otherRoomId, body: 'Here is the plan.' });
  const draft = await send(writer, { roomId, body: 'A draft' });
  const meant = [
    { roomId, body: `@${kReader} the first mention` },
    { roomId, body: 'A reply to the question', replyTo: question },
    { roomId, body: `@${kReader} a mention in a thread`, threadId: draft },
    { roomId: otherRoomId, body: `@${kReader} a mention in another room` },
    { roomId: otherRoomId, body: 'A reply in a followed thread', threadId: plan },
    { recipient: kReader, body: 'A direct message' },
  ];
  for (const message of meant) {
    await send(writer, message);
    const messages = Array(kChatterMessages).fill({ roomId: message.roomId ?? roomId, body: 'Chatter' });
    const { results } = await call(origin, 'MessageService/SendMessages', { messages }, writer);
    const refused = results.find(({ failure }) => failure);
    if (refused) throw new Error(`a message was refused: ${JSON.stringify(refused)}`);
  }
  const edit = { messageId: draft, body: `@${kReader} a mention added by an edit` };
  await call(origin, 'MessageService/EditMessage', edit, writer);
  return [...meant, edit].map(({ body }) => body.replace(`@${kReader} `, ''));
}

async function visitEach(page, origin, texts) {
  await page.goto(origin);
  await page.fill('input[name=username]', kReader);
  await page.fill('input[name=password]', kPassword);
  await page.keyboard.press('Enter');
  const activity = page.getByRole('region', { name: 'Activity' });
  for (const text of texts) {
    await activity.locator('.hit').filter({ hasText: text }).last().click();
    await expect(page.locator('.message .body').filter({ hasText: text }).last()).toBeInViewport();
    console.log(`one click: ${text}`);
    await page.goBack();
  }
}

async function main(program) {
  const folder = mkdtempSync(join(tmpdir(), 'parley-bench-'));
  const node = await startNode(program, join(folder, 'data'));
  let browser;
  try {
    const texts = await sendWhileReaderIsAway(node.origin, await seedChat(node.origin));
    browser = await chromium.launch({
      executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium-headless-shell',
    });
    await visitEach(await browser.newPage({ viewport: { width: 1400, height: 900 } }), node.origin, texts);
  } finally {
    await browser?.close();
    await node.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

if (process.argv.length === 3) {
  await main(process.argv[2]);
} else {
  console.error('Usage: node bench/returning_reader.mjs PARLEYD');
  process.exitCode = 2;
}
