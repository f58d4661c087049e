// What was loaded of one conversation, and the part of it that is shown. A value: each change makes a new one, or gives the same one
// back where nothing changes.
//
// `all` is ordered by id and has no gap: it begins somewhere in the conversation and ends with its newest message (but see excerpt.ts). Shown is
// [first, last) of it, at most kMaxShownMessages. Whoever looks at the end stays there; everybody else keeps what is before their eyes.
import { create } from '@bufbuild/protobuf';

import { MessageSchema, type Message } from '../gen/parley/v1/api_pb';
import { kMaxShownMessages } from './contract';
import { newerCopy, withQuoteMended } from './copies';

const kStep = 100; // by which the shown part moves
const kBefore = 50; // shown before a message that one goes to

export class MessageWindow {
  static readonly empty = new MessageWindow([], 0, 0, false);

  private constructor(
    readonly all: readonly Message[],
    readonly first: number,
    readonly last: number,
    readonly hasOlderPages: boolean, // a node has more, from before `all`
  ) {}

  static of(all: readonly Message[], hasOlderPages: boolean): MessageWindow {
    return new MessageWindow(all, 0, 0, hasOlderPages).endingAt(all.length);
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

  // A step up would leave what is loaded.
  get needsOlderPage(): boolean {
    return this.hasOlderPages && this.first < kStep;
  }

  older(): MessageWindow {
    const first = Math.max(0, this.first - kStep);
    return this.part(first, Math.min(this.last, first + kMaxShownMessages));
  }

  newer(): MessageWindow {
    return this.endingAt(Math.min(this.all.length, this.last + kStep));
  }

  newest(): MessageWindow {
    return this.endingAt(this.all.length);
  }

  // Shows this message, and some before it.
  around(id: bigint): MessageWindow {
    const at = countUpTo(this.all, id - 1n);
    if (at >= this.first && at < this.last) return this;
    const first = Math.max(0, at - kBefore);
    return this.part(first, Math.min(this.all.length, first + kMaxShownMessages));
  }

  // All of it was read again.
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
    return new MessageWindow([...older, ...this.all], this.first + older.length, this.last + older.length, hasOlderPages);
  }

  with(message: Message): MessageWindow {
    const at = countUpTo(this.all, message.id);
    if (this.all[at - 1]?.id === message.id) return this.withChanged(message);
    // Before all that is loaded, with older pages still to come: it is in them.
    if (at === 0 && this.hasOlderPages) return this;
    const more = new MessageWindow([...this.all.slice(0, at), message, ...this.all.slice(at)], this.first, this.last, this.hasOlderPages);
    if (!this.hasNewer) return more.newest();
    return at < this.last ? more.endingAt(this.last + 1) : more;
  }

  // `later` begins inside of it, or right behind it.
  followedBy(later: readonly Message[]): MessageWindow {
    const all = later[0] ? [...this.all.slice(0, countUpTo(this.all, later[0].id - 1n)), ...later] : this.all;
    return new MessageWindow(all, Math.min(this.first, all.length), Math.min(this.last, all.length), this.hasOlderPages);
  }

  find(id: bigint): Message | undefined {
    const message = this.all[countUpTo(this.all, id) - 1];
    return message?.id === id ? message : undefined;
  }

  // Its quotes change with it, also where it is not loaded itself.
  withChanged(copy: Message): MessageWindow {
    const held = this.find(copy.id);
    const changed = held ? newerCopy(held, copy) : copy;
    const all = this.all.map((message) => (message === held ? changed : withQuoteMended(message, changed)));
    return all.every((message, at) => message === this.all[at]) ? this : new MessageWindow(all, this.first, this.last, this.hasOlderPages);
  }

  without(ids: ReadonlySet<bigint>): MessageWindow {
    const goneBefore = (end: number): number => this.all.slice(0, end).filter((message) => ids.has(message.id)).length;
    if (goneBefore(this.all.length) === 0) return this;
    const rest = this.all.filter((message) => !ids.has(message.id));
    return new MessageWindow(rest, this.first - goneBefore(this.first), this.last - goneBefore(this.last), this.hasOlderPages);
  }

  withRead(ids: ReadonlySet<bigint>): MessageWindow {
    const becomesRead = (message: Message): boolean => !message.read && ids.has(message.id);
    if (!this.all.some(becomesRead)) return this;
    const all = this.all.map((message) => (becomesRead(message) ? create(MessageSchema, { ...message, read: true }) : message));
    return new MessageWindow(all, this.first, this.last, this.hasOlderPages);
  }

  private endingAt(last: number): MessageWindow {
    return this.part(Math.max(0, Math.min(this.first, last), last - kMaxShownMessages), last);
  }

  private part(first: number, last: number): MessageWindow {
    return first === this.first && last === this.last ? this : new MessageWindow(this.all, first, last, this.hasOlderPages);
  }
}

// How many of `messages`, which are in order, have an id of at most `id`.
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
