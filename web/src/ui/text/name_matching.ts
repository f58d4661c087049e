// Matches the names of people and rooms against a typed pattern, and ranks the quick switcher's choices. This
// module follows the server's glob rules, but runs in the browser so that results appear immediately.
import { isGlob, lettersOf, spellingsOf } from '../../model/common/names';
import type { ConversationRow } from '../../model/contract/app';

// Returns a function that tests a name against `pattern`. A pattern with `*`, `?` or `[...]` is a glob. Any
// other pattern matches part of a name, comparing only letters and digits. Both kinds ignore case.
export function patternTest(pattern: string): (name: string) => boolean {
  if (!isGlob(pattern)) {
    const spellings = spellingsOf(pattern);
    return (name) => spellings.some((letters) => lettersOf(name).includes(letters));
  }
  let source = '';
  for (let at = 0; at < pattern.length; at += 1) {
    const letter = pattern.charAt(at);
    const close = letter === '[' ? pattern.indexOf(']', at + 2) : -1;
    if (letter === '*') source += '.*';
    else if (letter === '?') source += '.';
    else if (close > 0) {
      const inside = pattern.slice(at + 1, close);
      const negated = inside.startsWith('!') || inside.startsWith('^');
      source += `[${negated ? '^' : ''}${(negated ? inside.slice(1) : inside).replace(/[\\\]^[]/gu, '\\$&')}]`;
      at = close;
    } else source += letter.replace(/[\\^$.*+?()[\]{}|/]/gu, '\\$&');
  }
  try {
    const test = new RegExp(`^${source}$`, 'iu');
    return (name) => test.test(name);
  } catch {
    return () => false; // An invalid range, such as [z-a], matches nothing.
  }
}

// Like patternTest(), for the name of a room without its #. The pattern may include the # or omit it.
export function roomPatternTest(pattern: string): (name: string) => boolean {
  const test = patternTest(pattern);
  return (name) => test(name) || test(`#${name}`);
}

// Returns up to `limit` rows whose names match the pattern. Names that start with the pattern come before
// names that only contain it. Otherwise the rows keep their order. The pattern may omit a room's #.
export function matchingRows(
  rows: readonly ConversationRow[],
  pattern: string,
  limit = 8,
): ConversationRow[] {
  const letters = lettersOf(pattern);
  const rank = (row: ConversationRow): number => (lettersOf(row.peer).startsWith(letters) ? 0 : 1);
  const [matchesName, matchesRoom] = [patternTest(pattern), roomPatternTest(pattern)];
  return rows
    .filter(({ peer }) => (peer.startsWith('#') ? matchesRoom(peer.slice(1)) : matchesName(peer)))
    .map((row, index) => ({ row, index }))
    .sort((a, b) => rank(a.row) - rank(b.row) || a.index - b.index)
    .slice(0, limit)
    .map(({ row }) => row);
}

export interface Selectable {
  readonly key: string;
  readonly peer: { readonly name: string };
  readonly gone: boolean; // The other account was deleted.
}

// Returns the index of the choice that Enter would open. The first rule that applies decides:
// 1. The choice that the user selected, even if the list has been reordered since.
// 2. The choice that is not `gone` and whose name equals the pattern, ignoring a leading @.
// 3. The first choice, but only if `isSettled` is true. `isSettled` is false while the app is waiting for the
//    server's search results, which might still bring an exact match. The app waits for at most a second.
// Returns -1 if no rule applies.
export function selectedIndex(
  choices: readonly Selectable[],
  pattern: string,
  selectedKey: string | null,
  isSettled: boolean,
): number {
  const chosen = choices.findIndex(({ key }) => key === selectedKey);
  if (chosen >= 0) return chosen;
  const named = choices.findIndex(({ peer, gone }) => !gone && peer.name === pattern.replace(/^@/u, ''));
  return named >= 0 || !isSettled ? named : Math.min(0, choices.length - 1);
}
