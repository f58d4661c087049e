// The default avatar: initials on a colored background. The initials come from the display name if there is
// one. The color depends only on the account name, so an account has the same color everywhere.

export const kAvatarColors = 12; // The number of --avatar-N colors in tokens.css.

const kParts = /[\p{L}\p{M}]+|\p{N}+/gu;
const kLetter = /[\p{L}\p{N}]\p{M}*/gu; // A letter or digit with its combining marks.

const hasCase = (letter: string): boolean => letter.toLowerCase() !== letter.toUpperCase();
const capital = (letter: string): string =>
  letter.toUpperCase().length === letter.length ? letter.toUpperCase() : letter;

// Returns LW for "li.wei", AD for "ada" and U7 for "user17". A name in a writing system without capital
// letters gets only one initial. Two letters would connect to each other, as in Arabic, or be too wide for
// the avatar, as in Chinese.
export function initialsOf(name: string): string {
  const parts = (name.match(kParts) ?? []).map((part) => part.match(kLetter) ?? []);
  const [first, last] = [parts[0]?.[0], parts.at(-1)];
  if (first === undefined || last === undefined) return '?';
  if (!hasCase(first)) return first;
  const isNumber = /^\p{N}/u.test(last[0] ?? '');
  const second = isNumber ? last.at(-1) : parts.length > 1 ? last[0] : last[1];
  return capital(first) + capital(second ?? '');
}

// Returns the index of the name's avatar color. The hash is FNV-1a with a final mixing step, so that similar
// names get unrelated colors.
export function colorOf(name: string): number {
  let hash = 0x811c9dc5;
  for (const character of name) {
    hash ^= character.codePointAt(0) ?? 0;
    hash = Math.imul(hash, 0x01000193);
  }
  hash ^= hash >>> 15;
  hash = Math.imul(hash, 0x2c1b3c6d);
  hash ^= hash >>> 12;
  return (hash >>> 0) % kAvatarColors;
}
