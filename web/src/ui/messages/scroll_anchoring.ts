// Arithmetic for scroll anchoring: a visible message stays at the same place in the viewport when other
// messages are inserted, removed or resized. The message list does the measuring and scrolling.

export interface ItemPosition {
  readonly key: string;
  readonly top: number; // Pixels from the top of the viewport. May be negative.
  readonly bottom: number;
}

export interface Anchor {
  readonly key: string;
  readonly top: number;
}

// Returns all visible items as possible anchors, in order of preference. The first is the topmost item that
// is not cut off at the top. scrollCorrection() keeps that item in place, or uses the next anchor if that
// item has been deleted.
export function anchorsOf(positions: readonly ItemPosition[], viewportHeight: number): Anchor[] {
  const visible = positions.filter((item) => item.bottom > 0 && item.top < viewportHeight);
  const whole = visible.filter((item) => item.top >= 0);
  const cut = visible.filter((item) => item.top < 0);
  return [...whole, ...cut].map(({ key, top }) => ({ key, top }));
}

// Returns the scroll distance that puts the first remaining anchor back at its old position.
export function scrollCorrection(
  anchors: readonly Anchor[],
  topNow: (key: string) => number | undefined,
): number {
  for (const anchor of anchors) {
    const now = topNow(anchor.key);
    if (now !== undefined) return now - anchor.top;
  }
  return 0;
}

// Within this many pixels of the end, the list scrolls along with new messages.
export const kFollowDistance = 48;

export function isAtEnd(scrollTop: number, clientHeight: number, scrollHeight: number): boolean {
  return scrollHeight - clientHeight - scrollTop <= kFollowDistance;
}

// A message counts as seen if half of it is visible, or if it fills half of the viewport.
export function isSeen(visibleHeight: number, height: number, viewportHeight: number): boolean {
  return visibleHeight > 0 && (visibleHeight * 2 >= height || visibleHeight * 2 >= viewportHeight);
}
