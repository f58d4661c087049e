// The loaded messages of one conversation, and the range of them that is shown. A MessageWindow is immutable:
// each change returns a new window.
//
// The array `all` holds consecutive messages of the conversation, sorted by id. It ends with the
// conversation's newest message, except in an excerpt (see excerpt.ts). `first` and `last` are indexes into
// `all`. The range [first, last) is shown, and holds at most kMaxShownMessages. A range that includes the
// newest message advances to include each new message. Any other range keeps showing the same messages.
import type { Message } from '../../gen/parley/v1/api_pb';
import {
  newerCopy,
  threadIdOf,
  withQuotesUnavailable,
  withQuoteUpdated,
  withReplyCounted,
} from '../common/message_versions';
import { kMaxShownMessages } from '../contract/messages';

// The number of messages in a page. The shown range also moves in steps of this size. It is small because
// rendering a step blocks the browser's main thread.
export const kPageSize = 40;
export const kShownBeforeTarget = 20; // The number of messages shown above the target of a jump.
const kShownFromTarget = 60;
const kMaxShownToEnd = 150;

export class MessageWindow {
  static readonly empty = new MessageWindow([], 0, 0, false);

  private constructor(
    readonly all: readonly Message[],
    readonly first: number,
    readonly last: number,
    readonly hasOlderPages: boolean, // Whether the cluster has messages before `all`.
  ) {}

  static of(all: readonly Message[], hasOlderPages: boolean): MessageWindow {
    return new MessageWindow(all, 0, 0, hasOlderPages).#endingAt(all.length);
  }

  get shown(): readonly Message[] {
    return this.all.slice(this.first, this.last);
  }

  get hasOlder(): boolean {
    return this.first > 0 || this.hasOlderPages;
  }

  get hasNewer(): boolean {
    return this.last < this.all.length;
  }

  // Whether an older page must be loaded before the shown range can move up.
  get needsOlderPage(): boolean {
    return this.hasOlderPages && this.first === 0;
  }

  older(): MessageWindow {
    const first = Math.max(0, this.first - kPageSize);
    return this.#withRange(first, Math.min(this.last, first + kMaxShownMessages));
  }

  newer(): MessageWindow {
    return this.#endingAt(Math.min(this.all.length, this.last + kPageSize));
  }

  newest(): MessageWindow {
    return this.all.length - this.last > kPageSize ? this.startingAt() : this.#endingAt(this.all.length);
  }

  // Whether `id` lies within the loaded part of the conversation, so that a message with this id, if there is
  // one, has been loaded.
  covers(id: bigint): boolean {
    return !this.hasOlderPages || id >= (this.all[0]?.id ?? 0n);
  }

  // Moves the range to message `id` and some messages before it, unless that message is already shown.
  around(id: bigint): MessageWindow {
    const at = countUpTo(this.all, id - 1n);
    return at >= this.first && at < this.last ? this : this.startingAt(id);
  }

  // Returns a window that shows a short range around message `id`, or the newest page if `id` is undefined.
  startingAt(id?: bigint): MessageWindow {
    const { length } = this.all;
    const at = id === undefined ? length : countUpTo(this.all, id - 1n);
    const first = Math.max(0, Math.min(at - kShownBeforeTarget, length - kPageSize));
    // If only a few messages come after the target, show them all. The range then reaches the newest message,
    // so it will also show the messages that arrive later.
    return this.#withRange(first, length - at <= kMaxShownToEnd ? length : at + kShownFromTarget);
  }

  // Replaces the messages after a reload, and keeps the shown range in place.
  replacedBy(all: readonly Message[], hasOlderPages: boolean): MessageWindow {
    const topId = this.all[this.first]?.id;
    const lastId = this.all[this.last - 1]?.id;
    const last = !this.hasNewer || lastId === undefined ? all.length : countUpTo(all, lastId);
    const first = topId === undefined ? 0 : countUpTo(all, topId - 1n);
    return new MessageWindow(all, Math.max(first, last - kMaxShownMessages, 0), last, hasOlderPages);
  }

  // Prepends the messages of `page` that are older than all loaded ones.
  withOlderPage(page: readonly Message[], hasOlderPages: boolean): MessageWindow {
    const oldest = this.all[0];
    const older = oldest ? page.filter(({ id }) => id < oldest.id) : page;
    return new MessageWindow(
      [...older, ...this.all],
      this.first + older.length,
      this.last + older.length,
      hasOlderPages,
    );
  }

  with(message: Message): MessageWindow {
    const at = countUpTo(this.all, message.id);
    if (this.all[at - 1]?.id === message.id) return this.withChanged(message);
    // The message is older than all loaded ones, so it will arrive with an older page.
    if (at === 0 && this.hasOlderPages) return this;
    const more = new MessageWindow(
      [...this.all.slice(0, at), message, ...this.all.slice(at)],
      this.first,
      this.last,
      this.hasOlderPages,
    );
    if (!this.hasNewer) return more.#endingAt(more.all.length);
    return at < this.last ? more.#endingAt(this.last + 1) : more;
  }

  // Replaces the loaded messages from the first id in `later` onwards with `later`. There must be no gap
  // between the loaded messages and `later`. If `later` begins after the loaded messages, it is simply
  // appended. If it begins before them, it replaces them all. The shown range stays in place.
  followedBy(later: readonly Message[]): MessageWindow {
    const all = later[0] ? [...this.all.slice(0, countUpTo(this.all, later[0].id - 1n)), ...later] : this.all;
    const prepended = countUpTo(later, (this.all[0]?.id ?? 0n) - 1n);
    return new MessageWindow(
      all,
      Math.min(this.first + prepended, all.length),
      Math.min(this.last + prepended, all.length),
      this.hasOlderPages,
    );
  }

  find(id: bigint): Message | undefined {
    const message = this.all[countUpTo(this.all, id) - 1];
    return message?.id === id ? message : undefined;
  }

  // Applies a changed message. Replies that quote it are updated even if the message itself is not loaded.
  withChanged(copy: Message): MessageWindow {
    const current = this.find(copy.id);
    const changed = current ? newerCopy(current, copy) : copy;
    const all = this.all.map((message) =>
      message === current ? changed : withQuoteUpdated(message, changed),
    );
    return all.every((message, at) => message === this.all[at])
      ? this
      : new MessageWindow(all, this.first, this.last, this.hasOlderPages);
  }

  // Counts a reply in the summary of its thread, if the thread's first message is loaded.
  withReply(reply: Message): MessageWindow {
    const first = this.find(threadIdOf(reply));
    const counted = first && withReplyCounted(first, reply);
    if (!counted || counted === first) return this;
    const all = this.all.map((message) => (message === first ? counted : message));
    return new MessageWindow(all, this.first, this.last, this.hasOlderPages);
  }

  // Removes deleted messages. Quotes of these messages lose their text, even if the messages are not loaded.
  without(ids: ReadonlySet<bigint>): MessageWindow {
    const removedBefore = (end: number): number =>
      this.all.slice(0, end).filter((message) => ids.has(message.id)).length;
    const rest = this.all
      .filter((message) => !ids.has(message.id))
      .map((message) => withQuotesUnavailable(message, ids));
    if (this.all.every((message, at) => message === rest[at])) return this;
    return new MessageWindow(
      rest,
      this.first - removedBefore(this.first),
      this.last - removedBefore(this.last),
      this.hasOlderPages,
    );
  }

  withRead(ids: ReadonlySet<bigint>, read = true): MessageWindow {
    const changes = (message: Message): boolean => message.read !== read && ids.has(message.id);
    if (!this.all.some(changes)) return this;
    const all = this.all.map((message) => (changes(message) ? { ...message, read } : message));
    return new MessageWindow(all, this.first, this.last, this.hasOlderPages);
  }

  #endingAt(last: number): MessageWindow {
    return this.#withRange(Math.max(0, Math.min(this.first, last), last - kMaxShownMessages), last);
  }

  #withRange(first: number, last: number): MessageWindow {
    return first === this.first && last === this.last
      ? this
      : new MessageWindow(this.all, first, last, this.hasOlderPages);
  }
}

// Counts the messages with an id of at most `id`. `messages` must be sorted by id.
function countUpTo(messages: readonly Message[], id: bigint): number {
  let low = 0;
  let high = messages.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((messages[middle]?.id ?? 0n) <= id) low = middle + 1;
    else high = middle;
  }
  return low;
}
