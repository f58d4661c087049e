// Parts of a text that stand out: mentions, and what was searched for. Split texts have them at their odd places.
import { inLatinLetters } from '../../model/names';

const kMention = /(?<![\w./-])@([\w.-]+)/gu;     // as the server finds them
const kTypedMention = /(?<![\w./-])@([\p{L}\p{M}\d._-]*)$/u;
const kFilter = /(?<!\S)(?:from|in|before|after): *(?:["“„«][^"“”»]*["“”»]?|\S*)/giu;
// Scripts without blanks are found letter by letter.
const kUnspaced = String.raw`[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Thai}]`;
const kWord = new RegExp(String.raw`${kUnspaced}\p{M}*|(?:(?!${kUnspaced})[\p{L}\p{M}\p{N}])+`, 'gu');
const kLeadChars = 80;
const kExcerptChars = 400;

// `marked`: how much of a match, from its beginning.
function split(text: string, pattern: RegExp, marked: (match: string) => number): string[] {
  const parts: string[] = [];
  let taken = 0;
  for (const match of text.matchAll(pattern)) {
    const length = marked(match[0]);
    if (length === 0) continue;
    parts.push(text.slice(taken, match.index), match[0].slice(0, length));
    taken = match.index + length;
  }
  return [...parts, text.slice(taken)];
}

export function splitAtMentions(text: string, names: readonly string[]): string[] {
  return split(text, kMention, (typed) => [typed, typed.replace(/(?<![._-])[._-]+$/u, '')].find((each) => names.includes(each.slice(1).toLowerCase()))?.length ?? 0);
}

// What stands between an @ and the cursor.
export const typedMention = (beforeCursor: string): string | undefined => kTypedMention.exec(beforeCursor)?.[1];

// Of a long text only the part around the first.
export function splitAtSought(text: string, query: string): string[] {
  const terms = query.replace(kFilter, ' ');
  const sought = [...terms.matchAll(kWord)].map((match) => ({ word: inLatinLetters(match[0]), begins: terms[match.index + match[0].length] === '*' }));
  const marked = (found: string): number => {
    const letters = inLatinLetters(found);
    return sought.some(({ word, begins }) => (begins ? letters.startsWith(word) : letters === word)) ? found.length : 0;
  };
  const [lead = '', first] = split(text, kWord, marked);
  const letters = Array.from(text);
  const from = first === undefined || letters.length <= kExcerptChars ? 0 : Math.max(0, Array.from(lead).length - kLeadChars);
  const to = from + kExcerptChars;
  return split(`${from > 0 ? '…' : ''}${letters.slice(from, to).join('')}${to < letters.length ? '…' : ''}`, kWord, marked);
}
