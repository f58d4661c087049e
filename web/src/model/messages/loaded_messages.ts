// The messages that an open conversation or thread has loaded, and the effect of each event on them.
// `mainWindow` holds the newest messages. After a jump, `excerpt` may hold a range of older messages, which is
// then shown instead (see excerpt.ts).
import { batch, computed, signal } from '@preact/signals';

import { MemberChange, type Join, type Message, type WatchResponse } from '../../gen/parley/v1/api_pb';
import { markedUnreadBy } from '../activity/read_state';
import { dateOf, kMaxPosition } from '../common/cluster_reader';
import { threadIdOf } from '../common/message_versions';
import { stableList } from '../common/stable_list';
import type { JoinNotice } from '../contract/messages';
import { MessageWindow } from './message_window';
import type { TimelinePeer } from './timeline_peer';

// The most account ids that one join notice lists. The nodes use the same limit in the notices that they send.
const kMaxJoinedIds = 5;

export class LoadedMessages {
  readonly mainWindow = signal(MessageWindow.empty);
  readonly excerpt = signal<MessageWindow | undefined>(undefined);
  readonly shown = computed(() => this.excerpt.value ?? this.mainWindow.value);
  readonly hasOlder = computed(() => this.shown.value.hasOlder);
  readonly hasNewer = computed(() => this.excerpt.value !== undefined || this.mainWindow.value.hasNewer);
  readonly shownJoins = stableList(
    () => this.#joinsInRange(),
    ({ position }) => position,
  );
  // Each page of messages is read at some log position. This is the lowest such position among the pages of
  // the last successful reload and the pages loaded since. All of those pages already include the effect of
  // every event up to this position.
  lowestPagePosition = 0n;
  readonly #joins = signal<ReadonlyMap<bigint, JoinNotice>>(new Map());
  readonly #account: bigint;
  readonly #peer: TimelinePeer;
  readonly #threadId: bigint | undefined;

  constructor(account: bigint, peer: TimelinePeer, threadId: bigint | undefined) {
    this.#account = account;
    this.#peer = peer;
    this.#threadId = threadId;
  }

  get all(): readonly Message[] {
    return [...(this.excerpt.peek()?.all ?? []), ...this.mainWindow.peek().all];
  }

  apply(response: WatchResponse): void {
    const { event, position } = response;
    // If the stream lags, the loaded pages may already include this event and later changes. Applying the event
    // could then bring back a deleted message, an earlier text or an earlier read state.
    const isLate = position <= this.lowestPagePosition;
    switch (event.case) {
      case 'message':
        if (!isLate) this.add(event.value);
        // Update the thread's summary here and not in `add`, because replies must be counted in log order.
        // `add` is also called with the response to a send, and that response can arrive before the event of
        // an earlier reply.
        if (threadIdOf(event.value) !== 0n) this.change((window) => window.withReply(event.value));
        return;
      case 'messageChanged': {
        const { message } = event.value;
        if (!isLate && message && this.#peer.hasMessage(message))
          this.change((window) => window.withChanged(message));
        return;
      }
      case 'read':
        if (!isLate) this.markRead(event.value.messageIds);
        return;
      case 'personalChange': {
        const message = this.all.find(({ id }) => id === markedUnreadBy(response)?.messageId);
        if (!isLate && message?.recipientId === this.#account && message.senderId !== this.#account)
          this.change((window) => window.withRead(new Set([message.id]), false));
        return;
      }
      case 'deleted':
        this.drop(event.value.messageIds);
        return;
      case 'roomChanged':
        if (event.value.change === MemberChange.ADD && event.value.room?.id === this.#peer.roomId)
          this.#addLiveJoin(position, event.value.accountIds);
        return;
      case 'accountGone':
        if (event.value.accountId !== this.#peer.id.peek()) return;
        this.#peer.isGone.value = true;
        // Drop the messages that the user sent to the deleted account. Once a recipient is deleted, the
        // cluster no longer shows such messages even to their sender.
        this.drop(this.all.filter(({ senderId }) => senderId === this.#account).map(({ id }) => id));
        return;
      default:
        return;
    }
  }

  // Adds a committed message, from an event or from the response to a send, if it belongs in this
  // conversation or thread.
  add(message: Message): void {
    const belongs =
      this.#threadId === undefined ? !message.details?.threadOnly : threadIdOf(message) === this.#threadId;
    if (!belongs || !this.#peer.hasMessage(message)) return;
    batch(() => {
      this.#peer.conversationId.value = message.conversationId;
      this.mainWindow.value = this.mainWindow.peek().with(message);
    });
  }

  addJoins(joins: readonly Join[]): void {
    if (joins.length === 0) return;
    const all = new Map(this.#joins.peek());
    for (const { position, at, accountIds, count } of joins)
      all.set(position, { position, at: dateOf(at), accountIds, count });
    this.#joins.value = all;
  }

  clearJoins(): void {
    this.#joins.value = new Map();
  }

  markRead(ids: readonly bigint[]): void {
    this.change((window) => window.withRead(new Set(ids)));
  }

  drop(ids: readonly bigint[]): void {
    this.change((window) => window.without(new Set(ids)));
  }

  change(changed: (window: MessageWindow) => MessageWindow): void {
    const excerpt = this.excerpt.peek();
    batch(() => {
      this.mainWindow.value = changed(this.mainWindow.peek());
      if (excerpt) this.excerpt.value = changed(excerpt);
    });
  }

  // Adds a join notice for an event. The event has no time, so the notice shows the browser's current time
  // until the next reload.
  #addLiveJoin(position: bigint, ids: readonly bigint[]): void {
    if (this.#threadId !== undefined || ids.length === 0 || this.#joins.peek().has(position)) return;
    const notice = { position, at: new Date(), accountIds: ids.slice(0, kMaxJoinedIds), count: ids.length };
    this.#joins.value = new Map(this.#joins.peek()).set(position, notice);
  }

  #joinsInRange(): readonly JoinNotice[] {
    const { shown } = this.shown.value;
    const from = this.hasOlder.value ? (shown[0]?.id ?? kMaxPosition) : 0n;
    const to = this.hasNewer.value ? (shown.at(-1)?.id ?? 0n) : kMaxPosition;
    return [...this.#joins.value.values()]
      .filter(({ position }) => position > from && position < to)
      .sort((a, b) => Number(a.position - b.position));
  }
}
