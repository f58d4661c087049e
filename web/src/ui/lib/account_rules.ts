// The rules for names and passwords, in the words that stand beside their fields. The server decides; this only answers sooner.
import { inLatinLetters } from '../../model/names';
import { kPasswordMaxBytes, kPasswordMinBytes, sizeBytes } from './bytes';

export const kNameRule = 'Letters a–z, digits, dots, hyphens and underscores. You can add your real name later.';
export const kPasswordRule = 'At least 8 characters. Longer is safer.';
const kNameMax = 32;

// A name as it was meant: phone keyboards begin it with a capital letter, and put a space behind one that they complete; Japanese ones
// have wide letters; what is copied may bring marks that nobody sees.
export function nameOf(typed: string): string {
  return typed.normalize('NFKC').replace(/\p{Cf}/gu, '').trim().toLowerCase();
}

export function nameProblem(typed: string): string | null {
  const name = nameOf(typed);
  if (name === '') return 'Enter a name.';
  const bad = /[^a-z0-9._-]/u.exec(name);
  if (bad !== null) {
    const better = inLatinLetters(name).replace(/\s+/gu, '.').replace(/[^a-z0-9._-]/gu, '').slice(0, kNameMax);
    const what = /\s/u.test(bad[0]) ? 'have no spaces' : `can't have “${bad[0]}”`;
    return `Names ${what}. ${/[a-z0-9]/u.test(better) ? `Try “${better}”.` : 'Use a–z, 0–9, dot, hyphen or underscore.'}`;
  }
  return name.length > kNameMax ? `That is ${String(name.length)} characters. A name has at most ${String(kNameMax)}.` : null;
}

// Counted in bytes by the server: letters outside a–z count for two to four.
export function passwordProblem(password: string): string | null {
  if (password === '') return 'Enter a password.';
  const size = sizeBytes(password);
  if (size < kPasswordMinBytes) return 'Too short. Use at least 8 characters.';
  return size > kPasswordMaxBytes ? 'Too long. 128 letters at most, fewer with accents or emoji.' : null;
}
