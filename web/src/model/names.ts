// What counts of a name that is looked for: its letters and digits. "Li Wei", "li-wei" and "@liwei" all mean li.wei.

const kGlob = /[*?[]/u;
const kAside = /[\s\p{P}\p{Sk}\p{Cf}]/gu;
// Letters that are no letter with an accent, as people write them in a-z.
const kWritten: Readonly<Record<string, string>> = { ß: 'ss', æ: 'ae', œ: 'oe', ø: 'o', ł: 'l', đ: 'd', ð: 'd', þ: 'th', ı: 'i' };

// No account's name begins so.
export const isRoom = (peer: string): boolean => peer.startsWith('#');

// In the page's address.
export const pathOf = (peer: string): string => (isRoom(peer) ? `room/${encodeURIComponent(peer.slice(1))}` : `with/${encodeURIComponent(peer)}`);

export const isGlob = (typed: string): boolean => kGlob.test(typed);

export function inLatinLetters(name: string): string {
  return name.normalize('NFKD').toLowerCase().replace(/\p{M}/gu, '').replace(/[^a-z0-9]/gu, (letter) => kWritten[letter] ?? letter);
}

export function lettersOf(name: string): string {
  return inLatinLetters(name).replace(kAside, '');
}

// The ways in which a name may have been registered: "Jürg Wyss" as jurg.wyss, juerg.wyss, or with the family name first.
export function spellingsOf(typed: string): readonly string[] {
  const spelled = [typed, typed.normalize('NFC').replace(/[äöüø]/giu, '$&e')];
  const turned = spelled.map((name) => name.trim().split(/\s+/u).reverse().join(''));
  return [...new Set([...spelled, ...turned].map(lettersOf))];
}
