// Runs a single node, and fills it with the chat of a large team: 200 people, 60 rooms, and 20,000 messages in
// one of them.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';

const kPeople = 200;
const kRooms = 60;
const kAuthors = 12;
const kBigRoomMessages = 20_000;
// In this many of the big room's newest messages, the author changes often, as in a real conversation.
const kMixedMessages = 600;
const kSmallRoomMessages = 80;

export const kPassword = 'correct horse battery';
export const kReader = 'person0';
export const kBigRoom = 'general';
export const kVisitedRooms = ['team-10', 'team-20', 'team-30'];
export const lastWordsOf = (room) => `That is all for ${room}.`;

const kTexts = [
  'Thanks, that works.',
  'Could you look at the numbers again? They do not add up for March.',
  'See you at ten.',
  'The minutes are at https://example.org/minutes/2026-11',
  'I would rather wait until the review has finished. If we ship today and the migration turns out to be slow, nobody will be around on Saturday to roll it back, and support has asked us twice to avoid that.',
  'Run `make check` first, and **do not** skip the slow tests.',
  'Two things:\nthe build is green again,\nand the release notes are ready.',
];

async function freeAddress() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address();
  await once(server.close(), 'close');
  return `127.0.0.1:${port}`;
}

export async function startNode(program, data) {
  const [http, client, peer] = [await freeAddress(), await freeAddress(), await freeAddress()];
  const child = spawn(program, ['--data', data, '--http', http, '--client', client, '--peer', peer], {
    stdio: 'ignore',
  });
  await once(child, 'spawn');
  const exited = once(child, 'exit');
  const stop = () => {
    child.kill();
    return exited;
  };
  const origin = `http://${http}`;
  for (let attempt = 0; attempt < 600 && child.exitCode === null; ++attempt) {
    if ((await fetch(`${origin}/readyz`).catch(() => undefined))?.ok) return { origin, stop };
    await pause(100);
  }
  await stop();
  throw new Error(`${program} did not become ready`);
}

export async function call(origin, method, body, token) {
  const response = await fetch(`${origin}/parley.v1.${method}`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json', ...(token && { Authorization: `Bearer ${token}` }) },
    body: JSON.stringify(body),
  });
  if (!response.ok) throw new Error(`${method} failed: ${await response.text()}`);
  return response.json();
}

// Sends `count` numbered messages. In the last `mixed` messages, the author changes after every one to three
// messages, as in a real conversation.
async function fillRoom(origin, tokens, { roomId, name }, count, mixed) {
  const bodyOf = (index) =>
    `No. ${index}: ${index === count - 1 ? lastWordsOf(name) : kTexts[index % kTexts.length]}`;
  for (let sent = 0, run = 0; sent < count; ++run) {
    const length =
      sent < count - mixed ? Math.min(500, count - mixed - sent) : Math.min(1 + (run % 3), count - sent);
    const messages = Array.from({ length }, (_, at) => ({ roomId, body: bodyOf(sent + at) }));
    const { results } = await call(
      origin,
      'MessageService/SendMessages',
      { messages },
      tokens[run % tokens.length],
    );
    const refused = results.find(({ failure }) => failure);
    if (refused) throw new Error(`a message was refused: ${JSON.stringify(refused)}`);
    sent += length;
  }
}

// Returns the tokens of the authors, and a map from room names to room ids. The first token belongs to the
// account `kReader`, which is one of the authors and also the account that the benchmarks log in to.
export async function seedChat(origin) {
  const accountIds = [];
  const tokens = [];
  for (let index = 0; index < kPeople; ++index) {
    const login = { name: `person${index}`, password: kPassword };
    const { account, token } = await call(origin, 'AccountService/CreateAccount', login);
    accountIds.push(account.id);
    if (index >= kAuthors) continue;
    tokens.push(token);
    await call(origin, 'AccountService/SetProfile', { displayName: `Person Number ${index}` }, token);
  }
  const [reader] = tokens;
  const roomIds = new Map();
  for (let index = 0; index < kRooms; ++index) {
    const name = index === 0 ? kBigRoom : `team-${String(index).padStart(2, '0')}`;
    const { roomId } = await call(
      origin,
      'RoomService/CreateRoom',
      { name, topic: `All about ${name}` },
      reader,
    );
    const members = { roomId, change: 'MEMBER_CHANGE_ADD', accountIds: accountIds.slice(1) };
    await call(origin, 'RoomService/ChangeMembers', members, reader);
    const isVisited = kVisitedRooms.includes(name);
    const [count, mixed] =
      index === 0
        ? [kBigRoomMessages, kMixedMessages]
        : [kSmallRoomMessages, isVisited ? kSmallRoomMessages : 0];
    await fillRoom(origin, tokens, { roomId, name }, count, mixed);
    await call(origin, 'RoomService/MarkRoomRead', { roomId }, reader);
    roomIds.set(name, roomId);
  }
  return { tokens, roomIds };
}
