// Finds the mentions in a text, and the places where a URL may be. The node applies the same rules in
// src/service/markdown and src/base/text/link_syntax.h. The node and the web app are both tested against
// tests/service/mention_examples.json.
import { matchesAt } from './code_ranges';

export interface Reference {
  readonly kind: 'mention' | 'url'; // The text of a 'url' may include trailing punctuation, such as a comma.
  readonly start: number;
  readonly text: string;
}

const kScheme = /(?:[hH][tT]{2}[pP][sS]?:\/\/|[mM][aA][iI][lL][tT][oO]:)/u.source;
export const kUrlStart = new RegExp(String.raw`(?<![a-zA-Z\d])(?:${kScheme}|[wW]{3}\.)`, 'u');
// Matches where the label of a named link, `[label](destination)`, ends and the destination follows.
const kLabelEnd = new RegExp(String.raw`\]\(${kScheme}`, 'uy');
// A URL ends at spaces, double quotation marks, directional controls, and common Arabic and CJK punctuation.
const kUrlChar =
  /[^\p{Cc} "<>`|\u00a0«»\u060c\u061b\u2000-\u200b\u200e\u200f\u201c-\u201e\u2026-\u202f\u2066-\u2069\u3000-\u3004\u3008-\u303f\uff01-\uff0f\uff1a-\uff1f\ufdd0\ufdd1]/u
    .source;
// A URL also ends where the label of a named link ends.
const kUrlPart = `(?:(?!${kLabelEnd.source})${kUrlChar})*`;
// A "|" may be part of the URL, or may end a table cell. The URL continues after a "|" only if the
// continuation contains no "@". Otherwise the URL could swallow a mention in the next cell, as in
// "www.example.com|@ann".
const kUrl = `${kUrlStart.source}${kUrlPart}(?:\\|(?!${kUrlPart}@)${kUrlPart})*`;
const kReference = new RegExp(`@[\\w.-]*|${kUrl}`, 'gu');
// Matches a combining accent or an accented Latin letter.
const kAccentedLetter = /[\u0300-\u036f\u00c0-\u024f\u1e00-\u1eff]/u;

// Whether the "@" at index `at` can start a mention. After an ASCII letter, a digit, a slash or one of "_.-",
// an "@" normally belongs to an email address or a path, so it does not start a mention. The two exceptions
// are an "@" after an ellipsis, and a list of names such as "@ann/@bob" or "@ann-@bob".
export function mayStartMention(text: string, at: number, previousMentionEnd: number): boolean {
  const before = text.charAt(at - 1);
  if (before === '/') return previousMentionEnd === at - 1;
  if (before === '-') return previousMentionEnd === at;
  return before === '.' ? text[at - 2] === '.' : !/\w/u.test(before);
}

// Returns the part of `url` before the parenthesis that closes a named link. Pairs of parentheses belong to
// the link's destination.
function destinationIn(url: string): string {
  let depth = 0;
  for (let at = 0; at < url.length; at += 1) {
    if (url[at] === '(') depth += 1;
    else if (url[at] === ')' && --depth < 0) return url.slice(0, at);
  }
  return url;
}

// Returns the mentions and possible URLs in `text`, even if they are inside code or inside a named link. The
// Markdown parser later skips the references in those two places.
export function findReferences(text: string): Reference[] {
  const references: Reference[] = [];
  let previousEnd = -1;
  kReference.lastIndex = 0;
  for (let match = kReference.exec(text); match; match = kReference.exec(text)) {
    const { 0: found, index: start } = match;
    const end = start + found.length;
    if (!found.startsWith('@')) {
      const url = start >= 2 && matchesAt(kLabelEnd, text, start - 2) ? destinationIn(found) : found;
      references.push({ kind: 'url', start, text: url });
      kReference.lastIndex = start + url.length;
    } else if (
      found.length > 1 &&
      !kAccentedLetter.test(text.charAt(end)) &&
      mayStartMention(text, start, previousEnd)
    ) {
      references.push({ kind: 'mention', start, text: found });
      previousEnd = end;
    }
  }
  return references;
}

// Returns the account names that a mention may refer to: first the name as it was typed, then the name
// without trailing punctuation. That punctuation may be part of the name, or of the sentence, as in "Ask
// @ann."
export function namesMeantBy(typedName: string): string[] {
  const name = typedName.toLowerCase();
  return [...new Set([name, name.replace(/(?<![._-])[._-]+$/u, '')])].filter((each) => each !== '');
}
