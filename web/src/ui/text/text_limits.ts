// The server limits text in UTF-8 bytes. These functions translate the limits into characters for the user.

export const kBodyLimitBytes = 16_384;
export const kPasswordMinBytes = 8;
export const kPasswordMaxBytes = 128;

const encoder = new TextEncoder();

export function sizeBytes(text: string): number {
  return encoder.encode(text).length;
}

export type BodySize =
  | { kind: 'fits' }
  | { kind: 'near'; leftCharacters: number } // Estimated from the average character size so far.
  | { kind: 'over'; overCharacters: number }; // The number of characters to cut from the end.

// `near` starts at 90% of the limit, which leaves the user room to finish a sentence.
export function bodySize(text: string): BodySize {
  // Each UTF-16 code unit of `text` takes at most three bytes in UTF-8. Most texts are so short that this
  // bound is enough to accept them, without encoding them.
  if (text.length * 3 < kBodyLimitBytes * 0.9) return { kind: 'fits' };
  const { read } = encoder.encodeInto(text, new Uint8Array(kBodyLimitBytes));
  if (read < text.length) return { kind: 'over', overCharacters: Array.from(text.slice(read)).length };
  const size = sizeBytes(text);
  if (size < kBodyLimitBytes * 0.9) return { kind: 'fits' };
  return {
    kind: 'near',
    leftCharacters: Math.floor(((kBodyLimitBytes - size) * Array.from(text).length) / size),
  };
}
