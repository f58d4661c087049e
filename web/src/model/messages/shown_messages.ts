// Converts committed messages and outbox entries into the form that the views display.
import type { Message } from '../../gen/parley/v1/api_pb';
import { dateOf, kMaxPosition } from '../common/cluster_reader';
import { namesOf, shownFile } from '../common/file_types';
import type { DeliveryStatus, ShownMessage } from '../contract/messages';
import { textOf } from '../outbox/outbox_states';
import { mentions } from '../rooms/room_unread_counts';
import type { OutboxEntry, OutboxFile } from '../storage/store';

export class ShownMessages {
  // An unchanged message maps to the same object, so that the views render only what has changed.
  private readonly cache = new WeakMap<Message, ShownMessage>();

  // `keys` and `files` map the request ids of messages sent from this browser to their keys and files.
  constructor(
    private readonly account: bigint,
    private readonly keys: ReadonlyMap<string, string>,
    private readonly readUpTo: () => bigint = () => kMaxPosition, // The read position, for a room.
    private readonly files?: ReadonlyMap<string, readonly OutboxFile[]>,
  ) {}

  keyOf(message: Message): string {
    return this.keys.get(message.requestId) ?? `m${message.id.toString()}`;
  }

  isUnread(message: Message): boolean {
    if (message.roomId !== 0n) return message.senderId !== this.account && message.id > this.readUpTo();
    return message.recipientId === this.account && message.senderId !== this.account && !message.read;
  }

  ofMessage(message: Message): ShownMessage {
    const before = this.cache.get(message);
    const key = this.keyOf(message);
    const unread = this.isUnread(message);
    if (before?.key === key && before.unread === unread) return before;
    const { details } = message;
    const mine = message.senderId === this.account;
    const at = dateOf(message.sentAt);
    const files =
      details?.files.map(shownFile) ??
      this.files?.get(message.requestId)?.map((file) => ({ id: 0n, ...file })) ??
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
      sender: message.sender,
      ...(details && {
        replyTo: details.replyTo,
        edited: details.editedAt !== undefined,
        retracted: details.retracted,
        pinned: details.pinned,
        reactions: details.reactions,
        mentions: {
          ids: details.mentionedIds,
          all: details.mentionsAll,
          me: mentions(message, this.account),
        },
      }),
    };
    this.cache.set(message, shown);
    return shown;
  }

  ofEntry(entry: OutboxEntry): ShownMessage {
    const status: DeliveryStatus = entry.state === 'asking' ? 'retrying' : entry.state;
    return {
      key: entry.key,
      ...(entry.requestId === undefined ? {} : { requestId: entry.requestId }),
      mine: true,
      senderId: this.account,
      body: textOf(entry) ?? '',
      ...(entry.files && {
        files: entry.files.map((file, index) => ({ ...file, id: 0n, outboxRef: { key: entry.key, index } })),
        hasOnlyFiles: entry.body === '',
      }),
      replyTo: entry.replyTo,
      status,
      unread: false,
      ...(entry.failure === undefined ? {} : { failure: entry.failure, canRetry: entry.canRetry ?? false }),
    };
  }
}
