// Tracks what the user has seen in an open conversation or thread, and turns that into read marks.
//
// In a room and in its threads, a read mark is a position, so it also covers all earlier messages. A jump
// therefore pauses reading: the user has not seen the messages that the jump skipped. The activity items for
// mentions and quotes are marked one by one, and only when their own message has been on screen.
import { batch, computed, effect, signal } from '@preact/signals';

import type { Message } from '../../gen/parley/v1/api_pb';
import type { ActivityModel } from '../activity/activity_model';
import type { ReadState } from '../activity/read_state';
import { kMaxPosition } from '../common/cluster_reader';
import type { Outcome } from '../contract/common';
import type { UnseenMessages } from '../contract/messages';
import type { LoadedMessages } from './loaded_messages';
import { kMaxPageSize, type MessageLoader } from './message_loader';
import { kShownBeforeTarget } from './message_window';
import type { ShownMessages } from './shown_messages';

const kMaxLoadedUnread = 2_000;

export interface ReadingContext {
  readonly account: bigint;
  readonly readState: ReadState;
  readonly activity: Pick<ActivityModel, 'unreadMessages'>;
}

export interface ReadingOptions {
  readonly isPreview: boolean;
  readonly isThread: boolean;
  // Returns the cluster's count of unread messages in this conversation or thread, or zero if that count is
  // unknown. The count includes messages that the web app has not loaded.
  readonly unreadCount: () => number;
  // Advances the read position. Absent in a direct conversation, whose messages are marked one by one.
  readonly advance: ((upTo: bigint) => void) | undefined;
  readonly page: MessageLoader['page'];
}

export class Reading {
  readonly firstUnreadKey = signal<string | null>(null);
  readonly unseen = computed(() => this.#countUnseen());
  readonly isPaused = computed(() => this.#pause.value !== undefined);
  readonly close: () => void;
  // Why reading is paused. Scrolling ends a 'jump' pause, but not a 'marked_unread' pause.
  readonly #pause = signal<'jump' | 'marked_unread' | undefined>(undefined);
  // The messages that the user has seen since opening the conversation. They may still be unread, because
  // marking them takes a moment or is switched off.
  readonly #seenHere = signal<ReadonlySet<bigint>>(new Set());
  // The message that the user opened from Activity, a notification or the "Next mention" button. Its activity
  // item may be marked as read even while reading is paused.
  #openedItem: bigint | undefined;
  #openedAt: bigint | undefined; // The id of the newest message at the first load.
  readonly #context: ReadingContext;
  readonly #messages: LoadedMessages;
  readonly #shown: ShownMessages;
  readonly #options: ReadingOptions;

  constructor(
    context: ReadingContext,
    messages: LoadedMessages,
    shown: ShownMessages,
    options: ReadingOptions,
  ) {
    this.#context = context;
    this.#messages = messages;
    this.#shown = shown;
    this.#options = options;
    // A setting lets the user turn off the automatic marking of messages as read. Messages that the user sees
    // during that time stay unread. When the user turns the setting on again, forget that those messages were
    // seen, so that they are marked as read when the user next sees them.
    this.close = effect(() => {
      if (context.readState.isEnabled.value) this.#seenHere.value = new Set();
    });
  }

  // Records which message is the newest when the conversation is opened. Called after the first load.
  begin(): void {
    this.#openedAt = this.#messages.mainWindow.peek().all.at(-1)?.id ?? 0n;
  }

  pauseForJump(openedItem?: bigint): void {
    this.#openedItem = openedItem;
    if (!this.#pause.peek()) this.#pause.value = 'jump';
  }

  resume(): void {
    if (this.#pause.peek() === 'jump') this.#pause.value = undefined;
  }

  // Returns how many more messages must be loaded to reach the first unread one and a few before it.
  // `newestFirst` holds the messages fetched so far. Returns zero once `newestFirst` holds kMaxLoadedUnread
  // messages. Also returns zero if marking as read is off, because opening the timeline at the first unread
  // message is then not useful.
  missingUnread(newestFirst: readonly Message[]): number {
    if (!this.#isEnabled || newestFirst.length >= kMaxLoadedUnread) return 0;
    const missing = this.#options.unreadCount() - this.#unreadIn(newestFirst).length;
    if (missing > 0) return missing + kShownBeforeTarget;
    // The unread count may not have loaded yet. If the oldest fetched message from another account is unread,
    // older ones may be unread too, so ask for another page.
    const oldestReceived = newestFirst.findLast(({ senderId }) => senderId !== this.#context.account);
    return oldestReceived && this.#shown.isUnread(oldestReceived) ? kMaxPageSize : 0;
  }

  // Moves the "New messages" divider to the first unseen one of `messages`, and returns that message.
  moveDivider(messages = this.#messages.mainWindow.peek().all): Message | undefined {
    const first = messages.find((message) => this.#isUnseen(message));
    if (first) this.firstUnreadKey.value = this.#shown.keyOf(first);
    return first;
  }

  markSeen(ids: readonly bigint[]): void {
    if (this.#options.isPreview) return;
    const { activity, readState } = this.#context;
    const isPaused = this.isPaused.peek();
    readState.addItems(
      ids.filter((id) => activity.unreadMessages.peek().has(id) && (!isPaused || id === this.#openedItem)),
    );
    const wanted = new Set(ids);
    if (isPaused) this.#markUpToOpenedItem(wanted);
    else this.#markRead(this.#messages.all.filter(({ id }) => wanted.has(id)));
  }

  // Called while reading is paused. If the user opened a reply from Activity, marks the thread as read up to
  // that reply, so that the activity item for the thread as a whole does not stay unread. Does nothing if an
  // earlier unread reply is off screen.
  #markUpToOpenedItem(visible: ReadonlySet<bigint>): void {
    const openedItem = this.#openedItem;
    if (!this.#options.isThread || openedItem === undefined || !visible.has(openedItem)) return;
    const { all, hasOlderPages } = this.#messages.shown.peek();
    const earlier = all.filter(({ id }) => id <= openedItem);
    if (hasOlderPages && this.#mayBeUnreadAbove(earlier, 0)) return;
    if (this.#unreadIn(earlier).every((id) => visible.has(id))) this.#markRead(earlier);
  }

  // Called when deleting these messages has failed. Their queued read marks were dropped when the deletion
  // began, so this queues them again.
  restoreMarks(ids: readonly bigint[]): void {
    this.#context.readState.direct.add(ids.filter((id) => this.#seenHere.peek().has(id)));
  }

  // Ends any pause in reading. Unless the user has turned off marking as read, also marks all messages as read. The
  // messages' activity items stay unread, because the user may not have looked at the messages.
  markAllSeen(): void {
    if (this.#options.isPreview) return;
    this.#pause.value = undefined;
    const { all, hasOlderPages } = this.#messages.mainWindow.peek();
    const left = this.#options.unreadCount() - this.#unreadIn(all).length;
    const isAbove = !this.#options.advance && hasOlderPages && this.#mayBeUnreadAbove(all, left);
    this.#markRead(all.filter((message) => this.#isUnseen(message)));
    if (isAbove) void this.#context.readState.direct.addAll(this.#unreadAbove(all[0]?.id ?? 0n, left));
  }

  async markUnread(id: bigint): Promise<Outcome> {
    const before = this.#pause.peek();
    this.#pause.value = 'marked_unread';
    this.#openedItem = undefined;
    const outcome = await this.#context.readState.markUnread(id);
    if (!outcome.ok && !outcome.unknown) this.#pause.value = before;
    return outcome;
  }

  // Called when the user has marked a message of this conversation as unread, in this tab or in another
  // client.
  onMarkedUnread(id: bigint): void {
    const message = this.#messages.all.find((each) => each.id === id);
    batch(() => {
      this.pauseForJump();
      this.#seenHere.value = new Set([...this.#seenHere.peek()].filter((seen) => seen < id));
      if (message) this.firstUnreadKey.value = this.#shown.keyOf(message);
    });
  }

  get #isEnabled(): boolean {
    return this.#context.readState.isEnabled.peek();
  }

  #unreadIn(messages: readonly Message[]): bigint[] {
    return messages.filter((message) => this.#shown.isUnread(message)).map(({ id }) => id);
  }

  #markRead(messages: readonly Message[]): void {
    const { advance } = this.#options;
    // Before the first load, the screen might show just the newest cached messages. Advancing the read position to
    // them would also mark all earlier messages as read, although the user has not seen those.
    if (advance && this.#openedAt === undefined) return;
    const unread = this.#unreadIn(messages);
    if (unread.some((id) => !this.#seenHere.peek().has(id)))
      this.#seenHere.value = new Set([...this.#seenHere.peek(), ...unread]);
    if (!advance) this.#context.readState.direct.add(unread);
    else if (this.#isEnabled) advance(unread.at(-1) ?? 0n);
  }

  // Whether the message is unread and has not been on screen yet. If marking as read is off, old messages
  // stay unread forever, so only those that arrived after the conversation was opened count as unseen.
  #isUnseen(message: Message): boolean {
    const isNew = this.#context.readState.isEnabled.value || message.id > (this.#openedAt ?? kMaxPosition);
    return isNew && this.#shown.isUnread(message) && !this.#seenHere.value.has(message.id);
  }

  #countUnseen(): UnseenMessages {
    const { all, first, last } = this.#messages.mainWindow.value;
    const unseenIn = (messages: readonly Message[]) => messages.filter((message) => this.#isUnseen(message));
    if (this.#messages.excerpt.value) return { above: 0, shown: new Set(), below: unseenIn(all).length };
    return {
      above: unseenIn(all.slice(0, first)).length,
      shown: new Set(unseenIn(all.slice(first, last)).map((message) => this.#shown.keyOf(message))),
      below: unseenIn(all.slice(last)).length,
    };
  }

  // Whether there may be unread messages older than `messages`. `left` is the conversation's unread count
  // minus the unread messages that have been found so far.
  #mayBeUnreadAbove(messages: readonly Message[], left: number): boolean {
    const oldestReceived = messages.find(({ senderId }) => senderId !== this.#context.account);
    return this.#isEnabled && (left > 0 || !oldestReceived || this.#shown.isUnread(oldestReceived));
  }

  // Returns a function that fetches the ids of the unread messages before `beyondId`, one page per call, and
  // that returns undefined after the last page. `left` is the number of unread messages that are still to be
  // found.
  #unreadAbove(beyondId: bigint, left: number): () => Promise<readonly bigint[] | undefined> {
    let hasMore = true;
    return async () => {
      if (!hasMore) return undefined;
      const page = await this.#options.page({ beyondId, pageSize: kMaxPageSize });
      const messages = page.messages.reverse();
      const unread = this.#unreadIn(messages);
      left -= unread.length;
      beyondId = messages[0]?.id ?? 0n;
      hasMore = page.nextPageToken !== '' && this.#mayBeUnreadAbove(messages, left);
      return unread;
    };
  }
}
