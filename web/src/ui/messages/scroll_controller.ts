// Preserves the scroll position while the message list changes. The browser's own scroll anchoring is
// switched off, because it does not work at the very top, and because two mechanisms would apply each
// correction twice.
//
// The list's render function runs before the DOM changes, and calls `measure` to record where the messages
// are. After the DOM has changed, but before the frame is painted, `restore` checks how far the messages have
// moved, and scrolls the list by that distance.
import { anchorsOf, scrollCorrection, isAtEnd, type Anchor, type ItemPosition } from './scroll_anchoring';

// Returns the positions of the visible messages. A binary search finds the first visible message, which
// avoids measuring most of the messages outside the viewport.
function visiblePositions(scroller: HTMLElement): ItemPosition[] {
  const elements = scroller.querySelectorAll<HTMLElement>('[data-key]');
  const { top: edge, bottom: end } = scroller.getBoundingClientRect();
  let low = 0;
  for (let high = elements.length; low < high;) {
    const middle = (low + high) >> 1;
    if ((elements[middle]?.getBoundingClientRect().bottom ?? 0) <= edge) low = middle + 1;
    else high = middle;
  }
  const positions: ItemPosition[] = [];
  for (let element; (element = elements[low]); ++low) {
    const { top, bottom } = element.getBoundingClientRect();
    if (top >= end) break;
    positions.push({ key: element.dataset['key'] ?? '', top: top - edge, bottom: bottom - edge });
  }
  return positions;
}

const sizeOf = ({ clientWidth, clientHeight, scrollHeight }: HTMLElement): string =>
  [clientWidth, clientHeight, scrollHeight].join();

export class ScrollController {
  // Whether the rendered rows include the conversation's newest message. Only then does a list that is
  // scrolled to the bottom stay at the bottom when rows are added.
  reachesNewest = true;
  private scroller_: HTMLElement | null = null;
  private anchors_: Anchor[] = [];
  private visible_: readonly ItemPosition[] = [];
  private isFollowing_ = true;
  private ownScrollTop_ = 0;
  private restoredSize_ = '';
  private restoredHeight_ = 0;

  // Whether the list is at the newest message, and scrolls along with new ones.
  get isFollowing(): boolean {
    return this.isFollowing_;
  }

  // The messages that were in the viewport at the last measurement.
  get visible(): readonly ItemPosition[] {
    return this.visible_;
  }

  get anchor(): Anchor | undefined {
    return this.anchors_[0];
  }

  // Whether the scroll position differs from the one that this controller last set.
  get wasScrolledByUser(): boolean {
    return Math.abs((this.scroller_?.scrollTop ?? 0) - this.ownScrollTop_) >= 1;
  }

  // Connects the controller to the list's elements. It also watches them for resizes, because rewrapped text or a
  // growing composer moves the messages without a render.
  attach(scroller: HTMLElement, content: HTMLElement, onResize: () => void): () => void {
    this.scroller_ = scroller;
    const resized = new ResizeObserver(() => {
      // Restore the scroll position, unless a render has already restored it for this size. Restoring it
      // again would undo any scrolling since that render.
      if (sizeOf(scroller) !== this.restoredSize_) this.restore();
      onResize();
    });
    resized.observe(scroller);
    resized.observe(content);
    return () => {
      resized.disconnect();
      this.scroller_ = null;
    };
  }

  // Records which messages are visible and where, so that `restore` can keep them in place. Does nothing if
  // the list is empty or hidden, so a hidden list keeps its last measurement.
  measure(): void {
    const scroller = this.scroller_;
    if (!scroller?.querySelector('[data-key]') || scroller.clientHeight === 0) return;
    // A growing composer shrinks the list, which would then seem to have been scrolled away from its end. So
    // use the list's previous height until the resize observer has run.
    const height = Math.max(scroller.clientHeight, this.restoredHeight_);
    this.isFollowing_ = this.reachesNewest && isAtEnd(scroller.scrollTop, height, scroller.scrollHeight);
    this.visible_ = visiblePositions(scroller);
    this.anchors_ = anchorsOf(this.visible_, scroller.clientHeight);
  }

  restore(): void {
    const scroller = this.scroller_;
    if (scroller === null) return;
    this.#recordSize(scroller);
    if (this.isFollowing_ && this.reachesNewest) {
      this.#scrollTo(scroller, scroller.scrollHeight);
      return;
    }
    const edge = scroller.getBoundingClientRect().top;
    const moved = scrollCorrection(this.anchors_, (key) => {
      const element = this.element(key);
      return element === null ? undefined : element.getBoundingClientRect().top - edge;
    });
    if (moved !== 0) this.#scrollTo(scroller, scroller.scrollTop + moved);
  }

  toEnd(): void {
    this.isFollowing_ = true;
    this.anchors_ = [];
    if (this.scroller_ === null) return;
    this.#recordSize(this.scroller_);
    this.#scrollTo(this.scroller_, this.scroller_.scrollHeight);
  }

  // Scrolls a message to `top` pixels below the top of the list. The default is a third of the height, so
  // that some context is visible above the message. A hidden list scrolls there when it is shown.
  toMessage(key: string, top = Math.round((this.scroller_?.clientHeight || innerHeight) / 3)): void {
    this.isFollowing_ = false;
    this.anchors_ = [{ key, top }];
    this.restore();
    this.measure();
  }

  element(key: string): HTMLElement | null {
    return this.scroller_?.querySelector<HTMLElement>(`[data-key="${CSS.escape(key)}"]`) ?? null;
  }

  #recordSize(scroller: HTMLElement): void {
    this.restoredSize_ = sizeOf(scroller);
    this.restoredHeight_ = scroller.clientHeight;
  }

  #scrollTo(scroller: HTMLElement, top: number): void {
    scroller.scrollTop = top;
    this.ownScrollTop_ = scroller.scrollTop;
  }
}
