// Decides what part of a timeline the list renders and shows. It carries out jumps, renders one screen of messages
// first and the others in steps, loads more near either end, and reports what lies outside the viewport.
import { signal } from '@preact/signals';
import type { ShownMessage, StartPosition, Timeline } from '../../model/contract/messages';
import { RenderedRange } from './rendered_range';
import { ScrollController } from './scroll_controller';

// More messages are loaded when the viewport comes within this many viewport heights of the list's top or
// bottom.
const kLoadAhead = 1.5;
// Used in place of kLoadAhead until the user first scrolls. It is smaller, so that opening a conversation
// loads little more than the messages on screen.
const kLoadAheadAtRest = 0.1;
const kLowRow_px = 38;
// If the timeline starts at the conversation's first message, the list starts to render all of the timeline's
// messages after this time, even without scrolling, so that the browser's "Find in page" can search them.
const kGrowAtRest_ms = 1_000;
// After the user has scrolled, the next page is requested when the viewport is near an end of the list and
// fewer than this many loaded messages remain to be rendered at that end.
const kPrefetchBelow = 50;
const kAway_px = 240; // Beyond this distance from the end, the "Newest" button appears.

export type ScrollTarget =
  { readonly kind: 'newest' | 'first_unread' } | Exclude<StartPosition, { readonly kind: 'default' }>;

export interface ScrollState {
  readonly isAway: boolean; // Whether the list is scrolled away from the newest message.
  readonly above: number; // `above` and `below` count the unseen messages outside the viewport.
  readonly below: number;
  readonly mentions: number; // The unread mentions that are not on screen.
}

export class ListViewport {
  readonly controller = new ScrollController();
  readonly range = new RenderedRange<ShownMessage>();
  readonly renders = signal(0); // Increases when the list must render although the timeline is unchanged.
  readonly scrollState = signal<ScrollState>({ isAway: false, above: 0, below: 0, mentions: 0 });
  private scroller_: HTMLElement | null = null;
  private messages_: readonly ShownMessage[] = [];
  private target_: ScrollTarget | undefined = { kind: 'newest' };
  private start_: StartPosition | undefined;
  private highlighted_: HTMLElement | null = null;
  private wasScrolled_ = false;
  private isGrowing_ = false;
  private growTimer_: number | undefined;

  // `mayFocus_` returns whether a jump may move the focus to its message.
  constructor(
    private readonly timeline_: Timeline,
    private readonly mayFocus_: () => boolean,
  ) {}

  attach(scroller: HTMLElement, content: HTMLElement): () => void {
    this.scroller_ = scroller;
    const detach = this.controller.attach(scroller, content, () => this.refresh());
    // Passive listeners let the browser scroll without waiting for this thread.
    const lifetime = new AbortController();
    for (const type of ['wheel', 'touchmove'])
      scroller.addEventListener(type, () => this.timeline_.resumeReading(), {
        passive: true,
        signal: lifetime.signal,
      });
    return () => {
      lifetime.abort();
      detach();
      clearTimeout(this.growTimer_);
      this.scroller_ = null;
    };
  }

  // Called while the list renders, before the DOM changes. Returns the messages to render.
  beforeRender(messages: readonly ShownMessage[], start: StartPosition | undefined): readonly ShownMessage[] {
    this.controller.measure();
    const hasNewer = this.timeline_.hasNewer.peek();
    const last = messages.at(-1);
    const isUnsentAdded = last?.mine && last.id === undefined && last.key !== this.messages_.at(-1)?.key;
    if (isUnsentAdded && !hasNewer && this.messages_.length > 0) this.target_ = { kind: 'newest' };
    // Scroll to the start position when the first load ends. Until then, the list shows cached messages. If
    // the user has already scrolled in those, stay at the user's position, unless the timeline was opened at
    // a specific message.
    if (start && !this.start_ && (start.kind === 'message' || !this.wasScrolled_))
      this.target_ = start.kind === 'default' ? { kind: 'first_unread' } : start;
    this.start_ = start;
    this.messages_ = messages;
    const screenful = Math.ceil(innerHeight / kLowRow_px);
    this.range.update(messages, screenful, this.controller.isFollowing && !hasNewer);
    if (this.target_ && messages.length > 0)
      this.range.include(this.#indexOf(this.target_) ?? messages.length - 1, screenful);
    return this.range.rendered;
  }

  // Called after the DOM has changed, before the frame is painted.
  afterRender(): void {
    const target = this.target_;
    this.controller.reachesNewest = this.range.hiddenBelow === 0 && !this.timeline_.hasNewer.peek();
    if (this.messages_.length === 0) return;
    this.target_ = undefined;
    if (target) this.#scrollTo(target);
    else this.controller.restore();
    this.#scheduleGrowth();
  }

  go(target: ScrollTarget): void {
    this.target_ = target;
    this.renders.value += 1;
  }

  onScroll(): void {
    if (this.controller.wasScrolledByUser && !this.wasScrolled_) {
      this.wasScrolled_ = true;
      this.#startGrowing();
    }
    this.refresh();
  }

  // Updates everything that depends on the scroll position.
  refresh(): void {
    const box = this.scroller_;
    if (!box || this.target_ || box.clientHeight === 0) return;
    this.controller.measure();
    const fromEnd = box.scrollHeight - box.clientHeight - box.scrollTop;
    const ahead = box.clientHeight * (this.wasScrolled_ ? kLoadAhead : kLoadAheadAtRest);
    const isNearTop = box.scrollTop < ahead;
    this.#publishState(!this.controller.reachesNewest || fromEnd > kAway_px);
    this.#saveAnchor();
    this.#loadMore(isNearTop, fromEnd < ahead);
  }

  clearHighlight(): void {
    this.highlighted_?.removeAttribute('data-jump-target');
    this.highlighted_ = null;
  }

  // The unread mentions that are not on screen, oldest first.
  mentionsOutside() {
    const mentions = this.timeline_.unreadMentions.peek();
    if (mentions.length === 0) return mentions;
    const keys = new Set(this.controller.visible.map(({ key }) => key));
    const ids = new Set(this.messages_.filter(({ key }) => keys.has(key)).map(({ id }) => id));
    return mentions.filter(({ messageId }) => !ids.has(messageId));
  }

  #indexOf(target: ScrollTarget): number | undefined {
    const firstUnreadKey = this.timeline_.firstUnreadKey.peek();
    const index = this.messages_.findIndex(({ id, key }) =>
      target.kind === 'message'
        ? id === target.messageId
        : target.kind === 'anchor'
          ? id === target.anchor.messageId
          : target.kind === 'first_unread' && key === firstUnreadKey,
    );
    return index < 0 ? undefined : index;
  }

  #scrollTo(target: ScrollTarget): void {
    const key = this.messages_[this.#indexOf(target) ?? -1]?.key;
    this.clearHighlight();
    if (key === undefined) {
      this.controller.toEnd();
      return;
    }
    this.controller.toMessage(key, target.kind === 'anchor' ? target.anchor.offset_px : undefined);
    if (target.kind !== 'message') return;
    this.highlighted_ = this.controller.element(key);
    this.highlighted_?.toggleAttribute('data-jump-target', true);
    if (this.mayFocus_()) this.highlighted_?.focus({ preventScroll: true });
  }

  #startGrowing(): void {
    if (this.isGrowing_) return;
    this.isGrowing_ = true;
    clearTimeout(this.growTimer_);
    this.growTimer_ = undefined;
    this.#scheduleGrowth();
  }

  #scheduleGrowth(): void {
    if (this.range.hiddenAbove + this.range.hiddenBelow === 0) return;
    if (!this.isGrowing_ && this.timeline_.hasOlder.peek()) return;
    this.growTimer_ ??= window.setTimeout(
      () => {
        this.growTimer_ = undefined;
        this.isGrowing_ = true;
        this.range.grow();
        this.renders.value += 1;
      },
      this.isGrowing_ ? 0 : kGrowAtRest_ms,
    );
  }

  #loadMore(isNearTop: boolean, isNearEnd: boolean): void {
    const { hiddenAbove, hiddenBelow } = this.range;
    const timeline = this.timeline_;
    if ((isNearTop && hiddenAbove > 0) || (isNearEnd && hiddenBelow > 0)) this.#startGrowing();
    if (timeline.loading.peek() !== null) return;
    const prefetchBelow = this.wasScrolled_ ? kPrefetchBelow : 1;
    if (isNearTop && hiddenAbove < prefetchBelow && timeline.hasOlder.peek()) void timeline.loadOlder();
    else if (isNearEnd && hiddenBelow < prefetchBelow && timeline.hasNewer.peek()) void timeline.loadNewer();
  }

  #saveAnchor(): void {
    const { anchor, isFollowing } = this.controller;
    if (!this.start_ || !anchor) return;
    const messageId = isFollowing ? undefined : this.messages_.find(({ key }) => key === anchor.key)?.id;
    this.timeline_.saveScrollAnchor(
      messageId === undefined ? undefined : { messageId, offset_px: anchor.top },
    );
  }

  #publishState(isAway: boolean): void {
    const { visible } = this.controller;
    const unseen = this.timeline_.unseen.peek();
    const indexOf = (key: string | undefined): number => this.messages_.findIndex((each) => each.key === key);
    const count = (first: number, last?: number): number =>
      visible.length === 0
        ? 0
        : this.messages_.slice(first, last).filter(({ key }) => unseen.shown.has(key)).length;
    const now: ScrollState = {
      isAway,
      above: unseen.above + count(0, indexOf(visible[0]?.key)),
      below: unseen.below + count(indexOf(visible.at(-1)?.key) + 1),
      mentions: this.mentionsOutside().length,
    };
    const before = this.scrollState.peek();
    if ((Object.keys(now) as (keyof ScrollState)[]).some((name) => now[name] !== before[name]))
      this.scrollState.value = now;
  }
}
