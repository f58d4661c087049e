// Finds the parts of a text to highlight: mentions and search terms. The functions return the text in pieces,
// with the highlighted pieces at the odd indexes.
import { searchWords } from './search_words';

const kMention = /(?<![\w./-])@([\w.-]+)/gu; // The same rule as on the server.
const kTypedMention = /(?<![\w./-])@([\p{L}\p{M}\d._-]*)$/u;
const kFilter = /(?<!\S)(?:from|in|before|after): *(?:["“„«][^"“”»]*["“”»]?|\S*)/giu;
// Spaces separate terms, except inside quotation marks.
const kTerm = /(?:["“”„«»][^"“”„«»]*["“”„«»]?|[^\s"“”„«»])+/gu;
const kLeadChars = 80;
const kExcerptChars = 400;

// `marked` returns how many leading characters of a match to highlight.
function split(text: string, pattern: RegExp, marked: (match: string) => number): string[] {
  const parts: string[] = [];
  let consumed = 0;
  for (const match of text.matchAll(pattern)) {
    const length = marked(match[0]);
    if (length === 0) continue;
    parts.push(text.slice(consumed, match.index), match[0].slice(0, length));
    consumed = match.index + length;
  }
  return [...parts, text.slice(consumed)];
}

export function splitAtMentions(text: string, names: readonly string[]): string[] {
  return split(
    text,
    kMention,
    (typed) =>
      [typed, typed.replace(/(?<![._-])[._-]+$/u, '')].find((each) =>
        names.includes(each.slice(1).toLowerCase()),
      )?.length ?? 0,
  );
}

// Returns the partial name between an @ and the cursor, or undefined if the cursor is not in a mention.
export const typedMention = (beforeCursor: string): string | undefined =>
  kTypedMention.exec(beforeCursor)?.[1];

// Splits `text` at the places where the words of one of the query's terms follow each other.
function splitAtTerms(text: string, query: string): string[] {
  const words = searchWords(text);
  const phrases = Array.from(query.replace(kFilter, ' ').matchAll(kTerm), ([term]) => ({
    termWords: searchWords(term),
    isPrefix: /\*["“”„«»]?$/u.test(term),
  }));
  const parts: string[] = [];
  let consumed = 0;
  words.forEach(({ start }, at) => {
    const matching = phrases.filter(
      ({ termWords, isPrefix }) =>
        termWords.length > 0 &&
        termWords.every(({ word }, offset) => {
          const found = words[at + offset]?.word;
          return isPrefix && offset === termWords.length - 1 ? found?.startsWith(word) : found === word;
        }),
    );
    const end = Math.max(0, ...matching.map(({ termWords }) => words[at + termWords.length - 1]?.end ?? 0));
    if (end <= consumed) return;
    parts.push(text.slice(consumed, start), text.slice(Math.max(consumed, start), end));
    consumed = end;
  });
  return [...parts, text.slice(consumed)];
}

// Splits a search result at the query's terms. A long text is shortened to the part around the first match.
export function splitAtMatches(text: string, query: string): string[] {
  const [lead = '', first] = splitAtTerms(text, query);
  const letters = Array.from(text);
  const from =
    first === undefined || letters.length <= kExcerptChars
      ? 0
      : Math.max(0, Array.from(lead).length - kLeadChars);
  const to = from + kExcerptChars;
  return splitAtTerms(
    `${from > 0 ? '…' : ''}${letters.slice(from, to).join('')}${to < letters.length ? '…' : ''}`,
    query,
  );
}
