// Chooses which of a timeline's messages are in the DOM. The list starts with about one screen of messages,
// and adds the others in small steps, so that neither opening a conversation nor loading more messages blocks
// the browser for long.

export interface Range {
  readonly first: number;
  readonly last: number; // Exclusive.
}

interface Keyed {
  readonly key: string;
}

export const kStep = 20;

// The range that fills the viewport when the list is scrolled to the message at `index`.
export function rangeAround(index: number, count: number, screenful: number): Range {
  const last = Math.min(count, index + screenful + 1);
  return { first: Math.max(0, Math.min(index - Math.ceil(screenful / 2), last - screenful)), last };
}

// Returns the range that the previously rendered messages occupy in the changed list `messages`, or undefined
// if none of them is left.
export function carriedRange(rendered: readonly Keyed[], messages: readonly Keyed[]): Range | undefined {
  const keys = new Set(rendered.map(({ key }) => key));
  const first = messages.findIndex(({ key }) => keys.has(key));
  return first < 0 ? undefined : { first, last: messages.findLastIndex(({ key }) => keys.has(key)) + 1 };
}

export class RenderedRange<Item extends Keyed> {
  private messages_: readonly Item[] = [];
  private rendered_: readonly Item[] = [];
  private range_: Range = { first: 0, last: 0 };

  get rendered(): readonly Item[] {
    return this.rendered_;
  }

  get hiddenAbove(): number {
    return this.range_.first;
  }

  get hiddenBelow(): number {
    return this.messages_.length - this.range_.last;
  }

  // Updates the range after the timeline's messages have changed. If the range reached an end of the old
  // list, it grows by one step at that end. If the view is following new messages (`isFollowing`), the range
  // extends to the newest message.
  update(messages: readonly Item[], screenful: number, isFollowing: boolean): void {
    if (messages === this.messages_) return;
    const count = messages.length;
    const carried = carriedRange(this.rendered_, messages);
    const above = this.hiddenAbove === 0 ? kStep : 0;
    const below = isFollowing ? count : this.hiddenBelow === 0 ? kStep : 0;
    this.messages_ = messages;
    this.#set(
      carried
        ? { first: carried.first - above, last: carried.last + below }
        : rangeAround(count - 1, count, screenful),
    );
  }

  // Renders the message at `index` and about one screen around it, so that the list can be scrolled to that
  // message.
  include(index: number, screenful: number): void {
    const wanted = rangeAround(index, this.messages_.length, screenful);
    const { first, last } = this.range_;
    // If the two ranges are close, extend the current range to include the wanted range. Otherwise use only
    // the wanted range, to avoid rendering all the messages in between.
    const isFar = first - wanted.first > screenful || wanted.last - last > screenful;
    this.#set(isFar ? wanted : { first: Math.min(first, wanted.first), last: Math.max(last, wanted.last) });
  }

  // Renders up to kStep more messages. If messages are hidden both above and below, each end gets half.
  grow(): void {
    const step = this.hiddenAbove > 0 && this.hiddenBelow > 0 ? kStep / 2 : kStep;
    this.#set({ first: this.range_.first - step, last: this.range_.last + step });
  }

  #set({ first, last }: Range): void {
    this.range_ = { first: Math.max(0, first), last: Math.min(this.messages_.length, last) };
    this.rendered_ = this.messages_.slice(this.range_.first, this.range_.last);
  }
}
