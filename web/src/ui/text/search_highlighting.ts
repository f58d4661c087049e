// Finds the search terms in a search result. The functions return the text in pieces, with the highlighted
// pieces at the odd indexes.
import { searchWords } from './search_words';

const kFilter = /(?<!\S)(?:from|in|before|after): *(?:"(?:\\.|[^"\\])*"|["“„«][^"“”»]*["“”»]?|\S*)/giu;
// Spaces separate terms, except inside quotation marks.
const kTerm = /(?:["“”„«»][^"“”„«»]*["“”„«»]?|[^\s"“”„«»])+/gu;
const kEndings = 'e s es ed ing ings y ie ies ied ying'.split(' ');
const kLeadChars = 80;
const kExcerptChars = 400;

// Returns `word` and its possible roots, which result from removing an English ending. A search also matches
// the plural and verb forms of a word (tests/chat/search_forms.tsv). Any two forms of one word share a root,
// so comparing roots finds the words to highlight.
function rootsOf(word: string): string[] {
  const roots = kEndings.flatMap((ending) => (word.endsWith(ending) ? word.slice(0, -ending.length) : []));
  const undoubled = /^(.*(.))\2(?:ed|ings?)$/u.exec(word)?.[1];
  const usable = [...roots, undoubled ?? ''].filter(
    (root) => root.length > 1 || (root !== '' && /(?:ie[sd]?|ying)$/u.test(word)),
  );
  return [word, ...usable];
}

function isFormOf(found: string, word: string): boolean {
  if (!found.startsWith(word.charAt(0)) || !/^[a-z]{3,}$/u.test(word)) return false;
  const roots = rootsOf(word);
  return rootsOf(found).some((root) => roots.includes(root));
}

// Splits `text` before and after each match of a term of `query`. A term with several words matches where those words
// follow each other.
function splitAtTerms(text: string, query: string): string[] {
  const words = searchWords(text);
  const phrases = Array.from(query.replace(kFilter, ' ').matchAll(kTerm), ([term]) => ({
    termWords: searchWords(term),
    isPrefix: /\*["“”„«»]?$/u.test(term),
    isQuoted: /["“”„«»]/u.test(term),
  }));
  const parts: string[] = [];
  let consumed = 0;
  words.forEach(({ start }, at) => {
    const matching = phrases.filter(
      ({ termWords, isPrefix, isQuoted }) =>
        termWords.length > 0 &&
        termWords.every(({ word }, offset) => {
          const found = words[at + offset]?.word ?? '';
          if (isPrefix && offset === termWords.length - 1) return found.startsWith(word);
          return found === word || (!isQuoted && termWords.length === 1 && isFormOf(found, word));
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
