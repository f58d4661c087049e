// Finds the word at the cursor that the composer can complete.
import { endsInCode } from './code_ranges';

export interface TypedWord {
  readonly sign: '@' | '#' | ':' | '/';
  readonly typed: string; // The text between the sign and the cursor.
}

const kLongestWord = 100;
const kPatterns = [
  // A slash command must be at the start of the message.
  ['/', /^\/([\w-]{0,32})$/u],
  ['@', /(?:(?<![\w./-])|(?<=\.\.|@[\w.-]+\/))@([\p{L}\p{M}\d._-]*)$/u],
  ['#', /(?<![^\s(])#([^\s#]*)$/u],
  // A shortcode needs at least two characters, because a colon with one letter is an emoticon, such as :D.
  [':', /(?<![\w:/=]):([a-zA-Z][\w-]+|[+-]1|100)$/u],
] as const;

export function typedWord(beforeCursor: string): TypedWord | undefined {
  for (const [sign, pattern] of kPatterns) {
    const typed = pattern.exec(beforeCursor.slice(-kLongestWord))?.[1];
    if (typed !== undefined) return endsInCode(beforeCursor) ? undefined : { sign, typed };
  }
  return undefined;
}
