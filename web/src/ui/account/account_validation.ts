// Validates names and passwords, and holds the hints shown beside their fields. The server enforces these
// rules too, so the checks here only give faster feedback.
import { inLatinLetters } from '../../model/common/names';
import { kPasswordMaxBytes, kPasswordMinBytes, sizeBytes } from '../text/text_limits';

export const kNameRule =
  'Use letters a–z, numbers, dots, hyphens and underscores. You can add your real name later.';
export const kPasswordRule = 'At least 8 characters. Longer is safer.';
const kNameMax = 32;

// Normalizes a typed name. Phone keyboards capitalize the first letter and add a space after a completed
// word, Japanese keyboards produce full-width letters, and pasted text may contain invisible characters.
export function normalizeName(typed: string): string {
  return typed
    .normalize('NFKC')
    .replace(/\p{Cf}/gu, '')
    .trim()
    .toLowerCase();
}

export function nameProblem(typed: string): string | null {
  const name = normalizeName(typed);
  if (name === '') return 'Enter a name.';
  const bad = /[^a-z0-9._-]/u.exec(name);
  if (bad !== null) {
    const suggestion = inLatinLetters(name)
      .replace(/\s+/gu, '.')
      .replace(/[^a-z0-9._-]/gu, '')
      .slice(0, kNameMax);
    const what = /\s/u.test(bad[0]) ? "can't contain spaces" : `can't contain “${bad[0]}”`;
    return `Names ${what}. ${/[a-z0-9]/u.test(suggestion) ? `Try “${suggestion}”.` : 'Use only a–z, 0–9, dots, hyphens and underscores.'}`;
  }
  return name.length > kNameMax
    ? `Names can have up to ${String(kNameMax)} characters. This one has ${String(name.length)}.`
    : null;
}

// Returns an error message for an unacceptable password, or null. The length is measured in UTF-8 bytes, as on the
// server, so a character outside ASCII counts as two to four.
export function passwordProblem(password: string): string | null {
  if (password === '') return 'Enter a password.';
  const size = sizeBytes(password);
  if (size < kPasswordMinBytes) return 'Too short. Use at least 8 characters.';
  return size > kPasswordMaxBytes
    ? 'Too long. Use at most 128 characters, or fewer with accents or emoji.'
    : null;
}
