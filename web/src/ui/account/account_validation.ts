// Validates names and passwords, and holds the hints shown beside their fields. The server enforces the same
// rules. These checks only give faster feedback.
import { inLatinLetters } from '../../model/common/names';
import { kPasswordMaxBytes, kPasswordMinBytes, sizeBytes } from '../text/text_limits';

export const kNameRule = 'Letters a–z, digits, dots, hyphens and underscores. You can add your real name later.';
export const kPasswordRule = 'At least 8 characters. Longer is safer.';
const kNameMax = 32;

// Normalizes a typed name. Phone keyboards capitalize the first letter and add a space after a completed
// word, Japanese keyboards produce full-width letters, and pasted text may contain invisible characters.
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

// The server counts bytes, so a character outside ASCII counts as two to four.
export function passwordProblem(password: string): string | null {
  if (password === '') return 'Enter a password.';
  const size = sizeBytes(password);
  if (size < kPasswordMinBytes) return 'Too short. Use at least 8 characters.';
  return size > kPasswordMaxBytes ? 'Too long. 128 letters at most, fewer with accents or emoji.' : null;
}
