// Inspects a picture for what a JPEG preview would lose: transparency and animation.

const kHeader_bytes = 65_536;
const kLight = 200; // A pixel with at least this brightness is hard to see on white.
const kDark = 70; // A pixel with at most this brightness is hard to see on dark gray.
// A background is acceptable if at most this share of the pixels is hard to see on it.
const kNegligible = 0.1;

// Returns a background color on which the visible part of these RGBA pixels stands out.
export function backgroundFor(pixels: ArrayLike<number>): string {
  let [light, dark, total] = [0, 0, 0];
  for (let at = 0; at < pixels.length; at += 4) {
    const alpha = pixels[at + 3] ?? 0;
    const brightness = 0.3 * (pixels[at] ?? 0) + 0.59 * (pixels[at + 1] ?? 0) + 0.11 * (pixels[at + 2] ?? 0);
    total += alpha;
    if (brightness >= kLight) light += alpha;
    else if (brightness <= kDark) dark += alpha;
  }
  if (light <= total * kNegligible) return '#ffffff';
  return dark <= total * kNegligible ? '#2b303a' : '#9ea3ac';
}

// Recognizes animated WebP, PNG and AVIF files, which get no preview because a preview would not move.
// Returns false for every GIF file, so a GIF does get a static preview. The views label that preview as a
// GIF, based on the file's media type.
export function isAnimation(bytes: Uint8Array): boolean {
  const header = new TextDecoder('latin1').decode(bytes.subarray(0, kHeader_bytes));
  if (header.startsWith('WEBPVP8X', 8)) return ((bytes[20] ?? 0) & 2) !== 0;
  if (header.startsWith('PNG', 1)) return header.split('IDAT', 1)[0]?.includes('acTL') ?? false;
  return header.startsWith('ftypavis', 4);
}
