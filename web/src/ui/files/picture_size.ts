// Computes the size of a picture in a message, so that its space can be reserved before it loads. The size is rounded
// to whole pixels, so that no row of the message list has a fractional height.
const kMaxWidth_px = 360;
// The width limit for a "strip": a wide, low picture, such as a screenshot of a few lines of text, which
// needs more width to be legible.
const kMaxStripWidth_px = 720;
const kMaxHeight_px = 300;
const kMaxStripHeight_px = 150;
const kMaxCroppedRatio = 2;

interface Size {
  readonly width: number; // Zero if unknown.
  readonly height: number;
}

// Whether cropping the picture to fill a tile would keep most of it.
export const mayBeCropped = ({ width, height }: Size): boolean =>
  width > 0 && height > 0 && Math.max(width / height, height / width) <= kMaxCroppedRatio;

export function shownSize({ width, height }: Size): Size & { readonly isStrip: boolean } {
  const [naturalWidth, naturalHeight] = width > 0 && height > 0 ? [width, height] : [300, 200];
  const fit = (maxWidth: number, maxHeight: number): number =>
    Math.min(1, maxWidth / naturalWidth, maxHeight / naturalHeight);
  const ordinary = fit(kMaxWidth_px, kMaxHeight_px);
  const factor = Math.max(ordinary, fit(kMaxStripWidth_px, kMaxStripHeight_px));
  const side = (length: number): number => Math.max(1, Math.round(length * factor));
  return { width: side(naturalWidth), height: side(naturalHeight), isStrip: factor > ordinary };
}
