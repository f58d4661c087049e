// Preserves the scroll position while the message list changes. The browser's own scroll anchoring is
// switched off, because it does not work at the very top, and because two mechanisms would apply each
// correction twice.
//
// The list's render function runs before the DOM changes, and calls `measure` to record where the messages
// are. After the DOM has changed, but before the frame is painted, `restore` scrolls by the difference.
import {
  anchorsOf,
  scrollCorrection,
  isAtEnd,
  countOutside,
  type Anchor,
  type OutsideCounts,
  type ItemPosition,
} from './scroll_anchoring';

export class ScrollController {
  private scroller_: HTMLElement | null = null;
  private anchors_: Anchor[] = [];
  private positions_: readonly ItemPosition[] = [];
  private atEnd_ = true;
  private resized_: ResizeObserver | null = null;

  // `reachesNewest_` returns whether the list includes the conversation's newest message. Only then does the
  // list stick to its end.
  constructor(private readonly reachesNewest_: () => boolean) {}

  get atEnd(): boolean {
    return this.atEnd_;
  }

  // Also watches for resizes, because rewrapped text or a growing composer moves the messages without a
  // render.
  attach(scroller: HTMLElement, content: HTMLElement): () => void {
    this.scroller_ = scroller;
    this.resized_ = new ResizeObserver(() => {
      this.restore();
    });
    this.resized_.observe(scroller);
    this.resized_.observe(content);
    return () => {
      this.resized_?.disconnect();
      this.scroller_ = null;
    };
  }

  measure(): void {
    const scroller = this.scroller_;
    if (scroller === null) return;
    this.atEnd_ = isAtEnd(scroller.scrollTop, scroller.clientHeight, scroller.scrollHeight);
    const edge = scroller.getBoundingClientRect().top;
    this.positions_ = [...scroller.querySelectorAll<HTMLElement>('[data-key]')].map((element) => {
      const box = element.getBoundingClientRect();
      return { key: element.dataset['key'] ?? '', top: box.top - edge, bottom: box.bottom - edge };
    });
    this.anchors_ = anchorsOf(this.positions_, scroller.clientHeight);
  }

  // Counts the given messages that were above and below the viewport at the last measurement.
  countOutside(keys: ReadonlySet<string>): OutsideCounts {
    return countOutside(
      this.positions_.filter(({ key }) => keys.has(key)),
      this.scroller_?.clientHeight ?? 0,
    );
  }

  restore(): void {
    const scroller = this.scroller_;
    if (scroller === null) return;
    if (this.atEnd_ && this.reachesNewest_()) {
      scroller.scrollTop = scroller.scrollHeight;
      return;
    }
    const edge = scroller.getBoundingClientRect().top;
    const moved = scrollCorrection(this.anchors_, (key) => {
      const element = this.#element(key);
      return element === null ? undefined : element.getBoundingClientRect().top - edge;
    });
    if (moved !== 0) scroller.scrollTop += moved;
  }

  toEnd(): void {
    if (this.scroller_ === null) return;
    this.scroller_.scrollTop = this.scroller_.scrollHeight;
    this.atEnd_ = true;
  }

  // Scrolls an element to a third of the viewport's height, so that some context is visible above it.
  scrollTo(element: HTMLElement): void {
    const scroller = this.scroller_;
    if (scroller === null) return;
    scroller.scrollTop +=
      element.getBoundingClientRect().top -
      scroller.getBoundingClientRect().top -
      Math.round(scroller.clientHeight / 3);
    this.measure();
  }

  #element(key: string): HTMLElement | null {
    return this.scroller_?.querySelector<HTMLElement>(`[data-key="${CSS.escape(key)}"]`) ?? null;
  }
}
