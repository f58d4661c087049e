// The geometry of the write rate chart: one bar per second with the newest on the right, and markers for
// leader changes.

export interface Box {
  readonly width: number;
  readonly height: number;
  readonly left: number;
  readonly right: number;
  readonly top: number;
  readonly bottom: number;
}
export interface Bar {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

export const kSeconds = 60;

// Rounds the largest value up to 1, 2, 3, 4, 6 or 8 times a power of ten, so that the scale does not change
// with every sample.
export function ceilingOf(values: readonly number[]): number {
  const largest = Math.max(1, ...values);
  const magnitude = 10 ** Math.floor(Math.log10(largest));
  for (const step of [1, 2, 3, 4, 6, 8, 10]) if (step * magnitude >= largest) return step * magnitude;
  return 10 * magnitude;
}

export function barsOf(values: readonly number[], box: Box): Bar[] {
  const ceiling = ceilingOf(values);
  const slot = (box.width - box.left - box.right) / kSeconds;
  const plotHeight = box.height - box.top - box.bottom;
  const shown = values.slice(-kSeconds);
  return shown.map((value, index) => {
    const height = value <= 0 ? 0 : Math.max(1.5, (value / ceiling) * plotHeight);
    return {
      x: box.left + slot * (kSeconds - shown.length + index),
      y: box.top + plotHeight - height,
      width: Math.max(1, slot - 1),
      height,
    };
  });
}

// Returns the x coordinate of a time, or null if it is too old for the chart. `atMs` comes from the reporting
// node's clock and `nowMs` from the browser's. A time after `nowMs` is drawn at the right edge.
export function timeToX(atMs: number, nowMs: number, box: Box): number | null {
  const ageS = Math.max(0, (nowMs - atMs) / 1_000);
  if (ageS > kSeconds) return null;
  return box.width - box.right - ((box.width - box.left - box.right) * ageS) / kSeconds;
}
