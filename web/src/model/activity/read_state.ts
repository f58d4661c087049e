// Collects what the user has read in this tab and sends it to the cluster as read marks: for direct messages,
// for activity items, and for the read positions in rooms and threads. This module also marks messages as
// unread. Before doing so it sends the waiting read marks, which could otherwise arrive later and make the
// message read again.
import { signal, type ReadonlySignal } from '@preact/signals';

import type { FailoverCaller } from '../../api/failover_caller';
import {
  ActivityService,
  MessageService,
  PersonalChangeKind,
  RoomService,
  type PersonalChange,
  type WatchResponse,
} from '../../gen/parley/v1/api_pb';
import { toEmptyOutcome } from '../common/outcomes';
import type { Outcome } from '../contract/common';
import { ReadMarks } from '../conversations/read_marks';
import { ReadPositions } from '../rooms/read_positions';

const kMaxMessageIds = 1_000;
const kMaxItemIds = 200;
const activity = ActivityService.method;

export const markedUnreadBy = ({ event }: WatchResponse): PersonalChange | undefined =>
  event.case === 'personalChange' && event.value.kind === PersonalChangeKind.MARKED_UNREAD
    ? event.value
    : undefined;

export interface ReadStateContext {
  readonly caller: FailoverCaller;
  readonly isEnabled: ReadonlySignal<boolean>; // The setting "Mark messages as read".
  readonly mayWrite: ReadonlySignal<boolean>;
  readonly lifetime: AbortSignal;
  readonly onDirectRead: (ids: readonly bigint[]) => void;
}

export class ReadState {
  readonly isEnabled: ReadonlySignal<boolean>;
  readonly direct: ReadMarks;
  readonly rooms: ReadPositions;
  readonly threads: ReadPositions;
  // The ids of the messages whose activity items the user has seen in this tab. The loaded activity lists may
  // still report these items as unread.
  readonly seenItems = signal<ReadonlySet<bigint>>(new Set());
  readonly #roomOfThread = new Map<bigint, bigint | undefined>();
  readonly #items: ReadMarks;
  readonly #context: ReadStateContext;

  constructor(context: ReadStateContext) {
    this.#context = context;
    const { caller, isEnabled, mayWrite, lifetime } = context;
    const options = { signal: lifetime };
    this.isEnabled = isEnabled;
    this.direct = new ReadMarks({
      isEnabled,
      mayWrite,
      maxIds: kMaxMessageIds,
      write: (messageIds) =>
        caller
          .write(MessageService.method.markRead, (requestId) => ({ messageIds, requestId }), options)
          .then(() => context.onDirectRead(messageIds)),
    });
    this.#items = new ReadMarks({
      isEnabled,
      mayWrite,
      maxIds: kMaxItemIds,
      write: (messageIds) =>
        caller.write(activity.markActivityRead, (requestId) => ({ messageIds, requestId }), options),
    });
    this.rooms = new ReadPositions(
      (roomId, upTo) =>
        caller.write(RoomService.method.markRoomRead, (requestId) => ({ roomId, upTo, requestId }), options),
      mayWrite,
      lifetime,
    );
    this.threads = new ReadPositions(
      (threadId, upTo) =>
        caller.write(activity.markThreadRead, (requestId) => ({ threadId, upTo, requestId }), options),
      mayWrite,
      lifetime,
    );
  }

  close(): void {
    this.direct.close();
    this.#items.close();
  }

  get isPending(): boolean {
    return this.#senders.some((sender) => sender.isPending);
  }

  // Sends the next batch of each kind of read mark now, if writes are possible. Resolves when all writes in
  // flight have ended.
  async flush(): Promise<void> {
    await Promise.all(this.#senders.map((sender) => sender.flush()));
  }

  addThreadPosition(roomId: bigint | undefined, threadId: bigint, upTo: bigint): void {
    this.#roomOfThread.set(threadId, roomId);
    this.threads.add(threadId, upTo);
  }

  addItems(ids: readonly bigint[]): void {
    if (ids.length === 0 || !this.isEnabled.peek()) return;
    this.seenItems.value = new Set([...this.seenItems.peek(), ...ids]);
    this.#items.add(ids);
  }

  // Keeps in `seenItems` only the ids for which `isKept` returns true, and the ids whose read marks the
  // cluster has not confirmed yet.
  pruneItems(isKept: (id: bigint) => boolean): void {
    const kept = [...this.seenItems.peek()].filter((id) => isKept(id) || this.#items.isWaiting(id));
    if (kept.length < this.seenItems.peek().size) this.seenItems.value = new Set(kept);
  }

  async markUnread(messageId: bigint): Promise<Outcome> {
    const { caller } = this.#context;
    // Take the token before the flush, because another account may log in during the flush. The write must
    // still use the session in which the user asked for it.
    const { token } = caller;
    // Send the pending read marks first, because one that arrived after this write would undo it. Send them
    // even if the cluster seems to be read-only: that information comes from the last heartbeat and may be
    // outdated, and the write below is tried in any case.
    await Promise.all(this.#senders.map((sender) => sender.flush({ evenIfReadOnly: true })));
    return toEmptyOutcome(
      caller.write(activity.markUnread, (requestId) => ({ messageId, requestId }), { token }),
    );
  }

  // Handles an event which says that the user has marked a message as unread, on any device. Drops the local
  // read marks that would still show the message as read.
  apply(event: WatchResponse): void {
    const change = markedUnreadBy(event);
    if (!change) return;
    this.direct.forget([change.messageId]);
    this.#items.forget([change.messageId]);
    this.pruneItems((id) => id !== change.messageId);
    this.rooms.forget(change.conversationId);
    // The event does not say which thread the message is in. So drop the read position of each of the room's
    // threads that began before the message and was read up to that message or further. At worst, a thread that
    // does not contain the message loses an unconfirmed position, and stays unread.
    for (const [threadId, upTo] of this.threads.seen.peek()) {
      const isInRoom = this.#roomOfThread.get(threadId) === change.conversationId;
      if (isInRoom && threadId < change.messageId && change.messageId <= upTo) this.threads.forget(threadId);
    }
  }

  // Drops the local read marks that the cluster has confirmed. This is needed after the tab has missed
  // events. A missed event may have marked any message as unread, and a local read mark would still show that
  // message as read.
  forgetConfirmed(): void {
    this.rooms.forgetConfirmed();
    this.threads.forgetConfirmed();
    this.pruneItems(() => false);
  }

  get #senders(): readonly (ReadMarks | ReadPositions)[] {
    return [this.direct, this.#items, this.rooms, this.threads];
  }
}
