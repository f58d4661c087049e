// Computes the size of a picture in a message, so that its space can be reserved before it loads. The size is
// in whole pixels, like the height of every row.
const kWidest_px = 360;
const kHighest_px = 300;
const kLeast_px = 72;

export function frameOf({ width, height }: { readonly width: number; readonly height: number }) {
  const [across, down] = width > 0 && height > 0 ? [width, height] : [300, 200];
  const factor = Math.min(1, kWidest_px / across, kHighest_px / down);
  const side = (length: number): number => Math.max(kLeast_px, Math.round(length * factor));
  return { '--picture-width': String(side(across)), '--picture-height': String(side(down)) };
}
