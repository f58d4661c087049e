// Helpers for the names of accounts and rooms. A search compares only the letters and digits of a name, so
// "Li Wei", "li-wei" and "@liwei" all match li.wei.

const kGlob = /[*?[]/u;
const kIgnoredChars = /[\s\p{P}\p{Sk}\p{Cf}]/gu;
// The usual a-z spelling of letters that Unicode does not decompose into a base letter and an accent.
const kLatinSpellings: Readonly<Record<string, string>> = {
  ß: 'ss',
  æ: 'ae',
  œ: 'oe',
  ø: 'o',
  ł: 'l',
  đ: 'd',
  ð: 'd',
  þ: 'th',
  ı: 'i',
};

// A leading # identifies a room, because an account name cannot start with one.
export const isRoom = (peer: string): boolean => peer.startsWith('#');

export const kBotSuffix = '-bot';

// Returns the account name of the bot that a typed name, such as "@Alerts", stands for.
export function botNameOf(typed: string): string {
  const name = typed.trim().toLowerCase().replace(/^@/u, '');
  return name.endsWith(kBotSuffix) ? name : name + kBotSuffix;
}

// Returns the conversation's path in the URL fragment.
export const pathOf = (peer: string): string =>
  isRoom(peer) ? `room/${encodeURIComponent(peer.slice(1))}` : `with/${encodeURIComponent(peer)}`;

export const isGlob = (typed: string): boolean => kGlob.test(typed);

export function inLatinLetters(name: string): string {
  return name
    .normalize('NFKD')
    .toLowerCase()
    .replace(/\p{M}/gu, '')
    .replace(/[^a-z0-9]/gu, (letter) => kLatinSpellings[letter] ?? letter);
}

export function lettersOf(name: string): string {
  return inLatinLetters(name).replace(kIgnoredChars, '');
}

// Returns the likely account names for a real name. For example, "Jürg Wyss" may be registered as jurg.wyss,
// as juerg.wyss, or with the family name first. Each result is normalized with lettersOf(), so jurg.wyss is
// returned as "jurgwyss".
export function spellingsOf(typed: string): readonly string[] {
  const spelled = [typed, typed.normalize('NFC').replace(/[äöüø]/giu, '$&e')];
  const reversed = spelled.map((name) => name.trim().split(/\s+/u).reverse().join(''));
  return [...new Set([...spelled, ...reversed].map(lettersOf))];
}

// Moves the entries for a direct conversation ("NAME") and its threads ("NAME/ID") to the account's new name.
// An entry stays where it is if its new key is taken.
export function renameKeys<T>(entries: Map<string, T>, oldName: string, newName: string): void {
  for (const [key, value] of [...entries]) {
    const newKey = newName + key.slice(oldName.length);
    if (key.split('/')[0] === oldName && !entries.has(newKey)) entries.set(newKey, value).delete(key);
  }
}
