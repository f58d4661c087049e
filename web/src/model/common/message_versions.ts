// Copies of one message arrive in responses and in events, in any order. These functions pick the newest
// copy, and update the replies that quote it.
import { create } from '@bufbuild/protobuf';

import { QuoteSchema, type Message, type Quote } from '../../gen/parley/v1/api_pb';

const kQuoteChars = 200;

// The response to a send has no details, so any copy with details counts as newer.
const versionOf = (message: Message): bigint => message.details?.version ?? -1n;

export function newerCopy(current: Message, copy: Message): Message {
  return current.id === copy.id && versionOf(copy) > versionOf(current)
    ? { ...copy, read: current.read || copy.read, requestId: current.requestId }
    : current;
}

export function quoteOf({ id, sender, senderId, body, sentAt }: Message): Quote {
  const text = Array.from(body.slice(0, 2 * kQuoteChars))
    .slice(0, kQuoteChars)
    .join('');
  return create(QuoteSchema, { messageId: id, sender, senderId, text, ...(sentAt && { sentAt }) });
}

export function withQuoteUpdated(reply: Message, changed: Message): Message {
  return reply.details?.replyTo?.messageId === changed.id
    ? { ...reply, details: { ...reply.details, replyTo: quoteOf(changed) } }
    : reply;
}
