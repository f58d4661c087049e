// Converts committed messages and outbox entries into the form that the views display.
import type { Message, MessageDetails } from '../../gen/parley/v1/api_pb';
import { dateOf, kMaxPosition } from '../common/cluster_reader';
import { namesOf, shownFile } from '../common/file_types';
import { fullDetailsOf } from '../common/message_versions';
import type { ListedMessage } from '../contract/activity';
import type { DeliveryStatus, ShownMessage } from '../contract/messages';
import { peerOf } from '../conversations/conversation_list';
import type { Outbox } from '../outbox/outbox';
import { isThreadOnly, textOf } from '../outbox/outbox_states';
import { mentions } from '../rooms/room_unread_counts';
import type { OutboxEntry } from '../storage/store';

// The timeline in which the messages are shown.
export interface ShownIn {
  // The outbox remembers two things about each message that was sent from this browser. `keys` has the key
  // under which the message was rendered before it was confirmed, so that the confirmed message keeps that
  // key. `files` has the message's files, because the response to a send does not list them.
  readonly outbox: Pick<Outbox, 'keys' | 'files'>;
  readonly threadId: bigint | undefined;
  readonly readUpTo: () => bigint; // The read position in the room or the thread.
  readonly hasUnreadActivity: (id: bigint) => boolean;
}

// Returns a function that converts an API message to a ListedMessage, which is the form for lists that show a
// message outside its conversation, such as search results.
export function messageLister(account: bigint): (message: Message) => ListedMessage {
  const shown = new ShownMessages(account);
  return (message) => ({
    message: shown.ofMessage(message),
    peer: { name: peerOf(message, account).name, conversationId: message.conversationId },
  });
}

export class ShownMessages {
  // An unchanged message maps to the same object, so that the views render only what has changed.
  readonly #cache = new WeakMap<Message, ShownMessage>();
  readonly #account: bigint;
  readonly #timeline: ShownIn | undefined;

  constructor(account: bigint, timeline?: ShownIn) {
    this.#account = account;
    this.#timeline = timeline;
  }

  keyOf(message: Message): string {
    return this.#timeline?.outbox.keys.get(message.requestId) ?? `m${message.id.toString()}`;
  }

  isUnread(message: Message): boolean {
    if (message.senderId === this.#account) return false;
    if (message.roomId !== 0n) return message.id > (this.#timeline?.readUpTo() ?? kMaxPosition);
    // In a direct conversation, an open thread never shows its first message as unread. Only the
    // conversation's own timeline can mark that message as read. If the thread showed the message as unread,
    // the user could not clear that mark by reading the thread.
    return message.recipientId === this.#account && !message.read && message.id !== this.#timeline?.threadId;
  }

  ofMessage(message: Message): ShownMessage {
    const before = this.#cache.get(message);
    const key = this.keyOf(message);
    const unread = this.isUnread(message);
    const unreadActivity = this.#timeline?.hasUnreadActivity(message.id) ?? false;
    if (before?.key === key && before.unread === unread && before.unreadActivity === unreadActivity)
      return before;
    const details = fullDetailsOf(message);
    const { threadId, threadOnly = false } = message.details ?? {};
    const mine = message.senderId === this.#account;
    const at = dateOf(message.sentAt);
    const files =
      details?.files.map(shownFile) ??
      this.#timeline?.outbox.files.get(message.requestId)?.map((file) => ({ id: 0n, ...file })) ??
      [];
    const shown: ShownMessage = {
      key,
      id: message.id,
      ...(message.requestId === '' ? {} : { requestId: message.requestId }),
      mine,
      senderId: message.senderId,
      body: message.body,
      ...(files.length > 0 && {
        files,
        hasOnlyFiles: message.body === '' || message.body === namesOf(files),
      }),
      ...(at ? { at } : {}),
      ...(mine ? { status: message.read ? ('read' as const) : ('committed' as const) } : {}),
      unread,
      unreadActivity,
      sender: message.sender,
      ...(threadId ? { threadId, threadOnly } : {}),
      ...(details && this.#ofDetails(message, details)),
    };
    this.#cache.set(message, shown);
    return shown;
  }

  #ofDetails(message: Message, details: MessageDetails): Partial<ShownMessage> {
    const { replyTo, thread } = details;
    return {
      replyTo: replyTo?.messageId === this.#timeline?.threadId ? undefined : replyTo,
      edited: details.editedAt !== undefined,
      retracted: details.retracted,
      pinned: details.pinned,
      reactions: details.reactions,
      mentions: {
        ids: details.mentionedIds,
        all: details.mentionsAll,
        here: details.mentionsHere,
        me: mentions(message, this.#account),
      },
      ...(thread && { thread: { ...thread, lastReplyAt: dateOf(thread.lastReply?.sentAt) } }),
    };
  }

  ofEntry(entry: OutboxEntry): ShownMessage {
    const status: DeliveryStatus = entry.state === 'asking' ? 'retrying' : entry.state;
    return {
      key: entry.key,
      ...(entry.requestId === undefined ? {} : { requestId: entry.requestId }),
      mine: true,
      senderId: this.#account,
      body: textOf(entry) ?? '',
      ...(entry.files && {
        files: entry.files.map((file, index) => ({ ...file, id: 0n, outboxRef: { key: entry.key, index } })),
        hasOnlyFiles: entry.body === '',
      }),
      replyTo: entry.replyTo,
      ...(entry.threadId && { threadId: BigInt(entry.threadId), threadOnly: isThreadOnly(entry) }),
      status,
      unread: false,
      ...(entry.failure === undefined ? {} : { failure: entry.failure, canRetry: entry.canRetry ?? false }),
    };
  }
}
