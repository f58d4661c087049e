// Which conversations answer to what was typed. The same rules as the server's globs, over what is already here: it answers at once.
import type { ConversationRow } from '../../model/contract';
import { isGlob, lettersOf, spellingsOf } from '../../model/names';

// `*`, `?` and `[...]` as in a glob; else a part of a name, of which only letters and digits count.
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
    const test = new RegExp(`^${source}$`, 'u');
    return (name) => test.test(name);
  } catch {
    return () => false;                          // a set whose range runs backwards matches nothing
  }
}

// The newest first, as the list has them. Names that begin with what is typed come before those that contain it.
export function matchingRows(rows: readonly ConversationRow[], pattern: string, limit = 8): ConversationRow[] {
  const letters = lettersOf(pattern);
  const rank = (row: ConversationRow): number => (lettersOf(row.peer).startsWith(letters) ? 0 : 1);
  const test = patternTest(pattern);
  return rows.filter((row) => test(row.peer)).map((row, index) => ({ row, index })).sort((a, b) => rank(a.row) - rank(b.row) || a.index - b.index).slice(0, limit).map(({ row }) => row);
}

// The next unread conversation in a direction, round the end; null if there is none.
export function nextUnread(rows: readonly ConversationRow[], from: number, step: 1 | -1): ConversationRow | null {
  for (let tried = 1; tried <= rows.length; tried += 1) {
    const index = (((from < 0 && step === -1 ? rows.length : from) + step * tried) % rows.length + rows.length) % rows.length;
    const row = rows[index];
    if (row !== undefined && index !== from && (row.unread > 0 || row.room?.mentions)) return row;
  }
  return null;
}

export interface Choosable { readonly key: string; readonly peer: { readonly name: string }; readonly gone: boolean }

// Which choice Enter takes; -1: none yet. Who was chosen by hand stays so wherever the list moves them. Else who is called exactly
// as typed comes before who is called almost so; until it is known whether there is such a one, nobody is chosen.
export function chosenAt(choices: readonly Choosable[], pattern: string, byHand: string | null, isSettled: boolean): number {
  const chosen = choices.findIndex(({ key }) => key === byHand);
  if (chosen >= 0) return chosen;
  const named = choices.findIndex(({ peer, gone }) => !gone && peer.name === pattern.replace(/^@/u, ''));
  return named >= 0 || !isSettled ? named : Math.min(0, choices.length - 1);
}
