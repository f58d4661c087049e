// A bot that answers each "ping" with exactly one "pong", even if a node fails or the bot is stopped briefly.
// See README.md.
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';

import { timestampMs } from '@bufbuild/protobuf/wkt';
import { Code, ConnectError, createClient, type Client } from '@connectrpc/connect';
import { createConnectTransport } from '@connectrpc/connect-node';

import { MessageService, type Message } from './gen/parley/v1/api_pb.js';

const [positionFile, ...urls] = process.argv.slice(2);
const headers = { authorization: `Bearer ${process.env.PARLEY_TOKEN}` };
// A retry cannot fix these errors. They occur, for example, if the room was archived after the ping.
const finalErrors = [Code.NotFound, Code.PermissionDenied, Code.FailedPrecondition, Code.InvalidArgument];

async function answer(chat: Client<typeof MessageService>, ping: Message) {
  // The request id is a UUIDv7 that depends only on the ping, so the cluster ignores a repeated answer.
  const bits = (BigInt(timestampMs(ping.sentAt!)) << 80n) | (0x7000_8000n << 48n) | ping.id;
  const hex = bits.toString(16).padStart(32, '0');
  const requestId = hex.replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
  const to = ping.roomId ? { roomId: ping.roomId } : { recipient: ping.sender };
  const pong = { ...to, body: 'pong', replyTo: ping.id, threadId: ping.details?.threadId, requestId };
  await chat.sendMessage(pong, { headers, timeoutMs: 10_000 }).catch((error: ConnectError) => {
    if (!finalErrors.includes(error.code)) throw error;
    console.error(`cannot answer message ${ping.id}: ${error.message}`);
  });
}

async function watch(chat: Client<typeof MessageService>) {
  let [clusterId, saved] = existsSync(positionFile) ? readFileSync(positionFile, 'utf8').split(' ') : [];
  const request = { allEvents: true, clusterId, afterPosition: saved ? BigInt(saved) : undefined };
  // The timeout ends every watch after 30 seconds, and the bot then continues at the next node. So the bot
  // does not stay on a node that has frozen or has lost contact with the other nodes.
  for await (const { event, position } of chat.watch(request, { headers, timeoutMs: 30_000 })) {
    if (event.case === 'resync') {
      console.error('the saved position cannot be resumed, so some messages were missed');
      continue;
    }
    const isPing = event.case === 'message' && event.value.body.trim().toLowerCase() === 'ping';
    if (isPing && !event.value.details?.fromBot) await answer(chat, event.value);
    // Save the position only after the answer, and replace the file in one step, so that a crash loses nothing.
    if (event.case === 'heartbeat') clusterId = event.value.asOf?.clusterId ?? clusterId;
    writeFileSync(`${positionFile}.new`, `${clusterId} ${position}`);
    renameSync(`${positionFile}.new`, positionFile);
  }
}

for (let attempt = 0; ; attempt++) {
  const baseUrl = urls[attempt % urls.length];
  const chat = createClient(MessageService, createConnectTransport({ baseUrl, httpVersion: '1.1' }));
  await watch(chat).catch((error) => console.error(`${baseUrl}: ${error}; continuing at the next node`));
  await setTimeout(500);
}
