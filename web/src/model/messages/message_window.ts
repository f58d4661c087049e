// The loaded messages of one conversation, and the range of them that is shown. A MessageWindow is immutable:
// each change returns a new window, or the same one if nothing changed.
//
// `all` is sorted by id and has no gaps. It ends with the conversation's newest message, except in an excerpt
// (see excerpt.ts). The range [first, last) is shown, and holds at most kMaxShownMessages. A range that
// includes the newest message follows new messages. Any other range keeps showing the same messages.
import { create } from '@bufbuild/protobuf';

import { MessageSchema, type Message } from '../../gen/parley/v1/api_pb';
import { newerCopy, withQuoteUpdated } from '../common/message_versions';
import { kMaxShownMessages } from '../contract/messages';

const kStep = 100; // The number of messages by which the shown range moves.
const kShownBeforeTarget = 50; // The number of messages shown above the target of a jump.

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

  // Whether moving the range up by one step needs messages that are not loaded.
  get needsOlderPage(): boolean {
    return this.hasOlderPages && this.first < kStep;
  }

  older(): MessageWindow {
    const first = Math.max(0, this.first - kStep);
    return this.#withRange(first, Math.min(this.last, first + kMaxShownMessages));
  }

  newer(): MessageWindow {
    return this.#endingAt(Math.min(this.all.length, this.last + kStep));
  }

  newest(): MessageWindow {
    return this.#endingAt(this.all.length);
  }

  // Moves the range so that it includes message `id` and some messages before it.
  around(id: bigint): MessageWindow {
    const at = countUpTo(this.all, id - 1n);
    if (at >= this.first && at < this.last) return this;
    const first = Math.max(0, at - kShownBeforeTarget);
    return this.#withRange(first, Math.min(this.all.length, first + kMaxShownMessages));
  }

  // Replaces the messages after a reload, and keeps the shown range in place.
  replacedBy(all: readonly Message[], hasOlderPages: boolean): MessageWindow {
    const topId = this.all[this.first]?.id;
    const lastId = this.all[this.last - 1]?.id;
    const last = !this.hasNewer || lastId === undefined ? all.length : countUpTo(all, lastId);
    const first = topId === undefined ? 0 : countUpTo(all, topId - 1n);
    return new MessageWindow(all, Math.max(first, last - kMaxShownMessages, 0), last, hasOlderPages);
  }

  withOlderPage(page: readonly Message[], hasOlderPages: boolean): MessageWindow {
    const known = new Set(this.all.map((message) => message.id));
    const older = page.filter((message) => !known.has(message.id));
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
    if (!this.hasNewer) return more.newest();
    return at < this.last ? more.#endingAt(this.last + 1) : more;
  }

  // Appends `later`, which must overlap the loaded messages or follow them without a gap.
  followedBy(later: readonly Message[]): MessageWindow {
    const all = later[0] ? [...this.all.slice(0, countUpTo(this.all, later[0].id - 1n)), ...later] : this.all;
    return new MessageWindow(
      all,
      Math.min(this.first, all.length),
      Math.min(this.last, all.length),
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

  without(ids: ReadonlySet<bigint>): MessageWindow {
    const removedBefore = (end: number): number =>
      this.all.slice(0, end).filter((message) => ids.has(message.id)).length;
    if (removedBefore(this.all.length) === 0) return this;
    const rest = this.all.filter((message) => !ids.has(message.id));
    return new MessageWindow(
      rest,
      this.first - removedBefore(this.first),
      this.last - removedBefore(this.last),
      this.hasOlderPages,
    );
  }

  withRead(ids: ReadonlySet<bigint>): MessageWindow {
    const becomesRead = (message: Message): boolean => !message.read && ids.has(message.id);
    if (!this.all.some(becomesRead)) return this;
    const all = this.all.map((message) =>
      becomesRead(message) ? create(MessageSchema, { ...message, read: true }) : message,
    );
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
