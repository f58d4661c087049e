// Computes the size of a picture in a message, so that its space can be reserved before it loads. The size is
// in whole pixels, like the height of every row.
const kMaxWidth_px = 360;
const kMaxHeight_px = 300;
const kMinSide_px = 72;

export function pictureSizeStyle({ width, height }: { readonly width: number; readonly height: number }) {
  const [naturalWidth, naturalHeight] = width > 0 && height > 0 ? [width, height] : [300, 200];
  const factor = Math.min(1, kMaxWidth_px / naturalWidth, kMaxHeight_px / naturalHeight);
  const side = (length: number): number => Math.max(kMinSide_px, Math.round(length * factor));
  return { '--picture-width': String(side(naturalWidth)), '--picture-height': String(side(naturalHeight)) };
}
