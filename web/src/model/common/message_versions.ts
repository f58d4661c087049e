// Copies of one message arrive in responses and in events, in any order. These functions pick the newest
// copy, and update the quotes and thread summaries that depend on a message.
import { create } from '@bufbuild/protobuf';

import {
  MessageDetailsSchema,
  QuoteSchema,
  ThreadSchema,
  type Message,
  type MessageDetails,
  type Quote,
} from '../../gen/parley/v1/api_pb';
import type { QuotedMessage } from '../contract/messages';

const kQuoteBytes = 200; // Matches the limit in the quotes that nodes send.
const kMaxParticipants = 5; // Matches the limit in the summaries that nodes send.

export const threadIdOf = (message: Message): bigint => message.details?.threadId ?? 0n;

// The response to a send has no details. This function adds `threadId` and `threadOnly`, which decide in
// which timelines a reply is shown.
export const withThread = (sent: Message, threadId: bigint, threadOnly: boolean): Message => ({
  ...sent,
  details: sent.details ?? create(MessageDetailsSchema, { threadId, threadOnly }),
});

// Returns the message's details if they came from a node. Returns undefined if they are only the placeholder
// that `withThread` creates. A placeholder has a `threadId`, but neither `replyTo` nor `retracted`. A node
// sets one of those two fields on every reply in a thread.
export const fullDetailsOf = ({ details }: Message): MessageDetails | undefined =>
  details?.threadId && !details.replyTo && !details.retracted ? undefined : details;

// A copy lacks full details if it comes from the response to a send, or if all its details are empty. Such a
// copy gets the version -1, so that every copy with full details counts as newer.
const versionOf = (message: Message): bigint => fullDetailsOf(message)?.version ?? -1n;
const lastReplyIdOf = (message: Message): bigint => message.details?.thread?.lastReplyId ?? 0n;

export function withDetails(message: Message, change: Partial<MessageDetails>): Message {
  return { ...message, details: { ...(message.details ?? create(MessageDetailsSchema)), ...change } };
}

export function newerCopy(current: Message, copy: Message): Message {
  if (current.id !== copy.id) return current;
  const newer =
    versionOf(copy) > versionOf(current)
      ? { ...copy, read: current.read || copy.read, requestId: current.requestId }
      : current;
  // Pick the newer thread summary separately. A reply does not change the version of the thread's first
  // message, so either copy may have the newer summary.
  const thread = (lastReplyIdOf(copy) > lastReplyIdOf(current) ? copy : current).details?.thread;
  return thread && thread.lastReplyId > lastReplyIdOf(newer) ? withDetails(newer, { thread }) : newer;
}

// Returns the quote that a node would send for the message. Its text is the longest prefix of whole characters
// that fits into `kQuoteBytes` bytes of UTF-8.
export function quoteOf({ id, sender, senderId, body, sentAt }: Message): Quote {
  const { read } = new TextEncoder().encodeInto(body, new Uint8Array(kQuoteBytes));
  const text = body.slice(0, read);
  return create(QuoteSchema, { messageId: id, sender, senderId, text, ...(sentAt && { sentAt }) });
}

// Returns the quote that a node sends for a message that the user can no longer see. It has no sender and no text.
export const unavailableQuote = <T extends QuotedMessage>(quote: T): T => ({
  ...quote,
  sender: '',
  senderId: 0n,
  text: '',
});

// A message contains up to two quotes: the message that it replies to, and the last reply in its thread. This function
// passes both quotes through `update`. It returns `message` itself if `update` changes neither quote.
export function mapQuotes(message: Message, update: (quote: Quote) => Quote): Message {
  const { replyTo, thread } = message.details ?? {};
  const quote = replyTo && update(replyTo);
  const lastReply = thread?.lastReply && update(thread.lastReply);
  if (quote === replyTo && lastReply === thread?.lastReply) return message;
  return withDetails(message, {
    ...(quote && { replyTo: quote }),
    ...(thread && lastReply && { thread: { ...thread, lastReply } }),
  });
}

// Updates `message` if it quotes `changed`, or if `changed` is the last reply in the thread that `message`
// starts.
export const withQuoteUpdated = (message: Message, changed: Message): Message =>
  mapQuotes(message, (quote) => (quote.messageId === changed.id ? quoteOf(changed) : quote));

// Removes the sender and the text from `message`'s quotes of deleted messages.
export const withQuotesUnavailable = (message: Message, deletedIds: ReadonlySet<bigint>): Message =>
  mapQuotes(message, (quote) => (deletedIds.has(quote.messageId) ? unavailableQuote(quote) : quote));

// Counts `reply` in the summary of the thread that `first` starts. Replies must be passed in log order. A
// reply that the summary already includes changes nothing.
export function withReplyCounted(first: Message, reply: Message): Message {
  if (threadIdOf(reply) !== first.id || reply.id <= lastReplyIdOf(first)) return first;
  const { replyCount = 0, participantIds = [] } = first.details?.thread ?? {};
  const thread = create(ThreadSchema, {
    replyCount: replyCount + 1,
    participantIds: [...new Set([...participantIds, reply.senderId])].slice(0, kMaxParticipants),
    lastReplyId: reply.id,
    lastReply: quoteOf(reply),
  });
  return withDetails(first, { thread });
}
