// Splits a text into words as the node's search does, so that the app can highlight what the node matched.
// src/chat/search/search_words.cc explains the rules. Both files are tested against tests/chat/search_words.tsv.

export interface SearchWord {
  readonly word: string;
  readonly start: number; // The word's range in the original text, in UTF-16 code units.
  readonly end: number;
}

const kSpellings: Readonly<Record<string, string>> = {
  ß: 'ss',
  æ: 'ae',
  œ: 'oe',
  þ: 'th',
  ð: 'd',
  đ: 'd',
  ħ: 'h',
  ł: 'l',
  ø: 'o',
  ŧ: 't',
  ς: 'σ',
  '♯': '#',
  '\u06a9': '\u0643',
  '\u06cc': '\u064a',
  '\u0649': '\u064a',
  '\u0629': '\u0647',
  '\u06c1': '\u0647',
  '\u06c3': '\u0647',
  '\u06d5': '\u0647',
  '\u0671': '\u0627',
};
// Matches one character, and the characters after it that Unicode normalization may merge into it. Those are
// combining marks, Hangul vowels and final consonants, and the voicing marks of half-width Katakana.
const kCluster = /.(?:\p{M}|[\u1160-\u11ff\uff9e\uff9f])*/gsu;
const kOptionalMark =
  /\u0640|(?<![иу](?=\u0306)|і(?=\u0308)|[гк](?=\u0301))(?=[\u0300-\u036f]|[\u0591-\u06ff])\p{M}/gu;
const kSuperscriptOrSubscript = /^[²³¹\u2070-\u2089]/u;

const kUnspaced = String.raw`[\u0e00-\u0eff\u1000-\u109f\u1100-\u11ff\u1780-\u17ff\u3005-\u9fff\uac00-\ud7ff\uf900-\ufaff\u{20000}-\u{3ffff}]`;
const kPictograph = String.raw`[\p{So}\u{1f000}-\u{1faff}]`;
const kWordChar = String.raw`(?![\u02b9-\u02bf])[\p{L}\p{M}\p{N}]`;
const kSpacedChar = `(?:(?!${kUnspaced})${kWordChar})`;
const kWord = new RegExp(
  [
    String.raw`\p{Regional_Indicator}{2}|${kPictograph}`,
    String.raw`(?=${kUnspaced})${kWordChar}\p{M}*`,
    String.raw`[a-z](?:\+\+|\+(?!${kSpacedChar})|#(?!(?!\d)${kSpacedChar}))`, // C++, A+, C#
    `${kSpacedChar}+`,
    String.raw`\+\+`, // searchWords() keeps this match only if it directly follows a word.
  ].join('|'),
  'gu',
);

// Converts a decimal digit of any script to ASCII. Unicode encodes each script's digits as a run from 0 to 9,
// so a digit's value is its distance from the start of its run. The loop finds that start by stepping back
// until the previous code point is not a digit. Some runs are adjacent, so the loop may continue to the start
// of an earlier run. Taking the distance modulo 10 corrects for that.
function asciiDigit(digit: string): string {
  const code = digit.codePointAt(0) ?? 0;
  let first = code;
  while (/\p{Decimal_Number}/u.test(String.fromCodePoint(first - 1))) first -= 1;
  return String((code - first) % 10);
}

function normalized(cluster: string): string {
  // Converting to upper case first approximates Unicode case folding.
  const folded = cluster
    .normalize('NFKD')
    .toUpperCase()
    .toLowerCase()
    .replace(/\p{Default_Ignorable_Code_Point}/gu, '');
  const plain = Array.from(
    folded.replace(kOptionalMark, '').replace(/\p{Decimal_Number}/gu, asciiDigit),
    (char) => kSpellings[char] ?? char,
  ).join('');
  const isSign = /^\p{No}/u.test(cluster)
    ? !kSuperscriptOrSubscript.test(cluster)
    : /^[\p{So}\p{Sc}]/u.test(cluster) && Array.from(plain).length > 1;
  return (isSign || cluster.startsWith('\u200b') ? ` ${plain} ` : plain).normalize('NFC');
}

export function searchWords(text: string): SearchWord[] {
  let plain = '';
  const origins: { start: number; end: number }[] = []; // The range in `text` of each code unit of `plain`.
  for (const { 0: cluster, index } of text.matchAll(kCluster)) {
    plain += normalized(cluster);
    while (origins.length < plain.length) origins.push({ start: index, end: index + cluster.length });
  }
  const words: SearchWord[] = [];
  let previousEnd = -1;
  for (const { 0: word, index } of plain.matchAll(kWord)) {
    if (word === '++' && index !== previousEnd) continue;
    previousEnd = index + word.length;
    words.push({ word, start: origins[index]?.start ?? 0, end: origins[previousEnd - 1]?.end ?? 0 });
  }
  return words;
}
