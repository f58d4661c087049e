// A message comes by answers and by events, in any order: which copy counts, and what becomes of its quotes.
import { create } from '@bufbuild/protobuf';

import { QuoteSchema, type Message, type Quote } from '../gen/parley/v1/api_pb';

const kQuoteChars = 200;

// The answer to a send has no details, and loses against any copy that has.
const versionOf = (message: Message): bigint => message.details?.version ?? -1n;

export function newerCopy(held: Message, copy: Message): Message {
  return held.id === copy.id && versionOf(copy) > versionOf(held) ? { ...copy, read: held.read || copy.read, requestId: held.requestId } : held;
}

export function quoteOf({ id, sender, senderId, body, sentAt }: Message): Quote {
  const text = Array.from(body.slice(0, 2 * kQuoteChars)).slice(0, kQuoteChars).join('');
  return create(QuoteSchema, { messageId: id, sender, senderId, text, ...(sentAt && { sentAt }) });
}

export function withQuoteMended(reply: Message, changed: Message): Message {
  return reply.details?.replyTo?.messageId === changed.id ? { ...reply, details: { ...reply.details, replyTo: quoteOf(changed) } } : reply;
}
