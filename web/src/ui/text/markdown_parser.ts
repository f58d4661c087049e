// Parses the subset of Markdown that messages support, in one pass. It is stricter than CommonMark, because
// most users do not intend to write Markdown: underscores and backslashes have no meaning, asterisks count
// only around words, and unclosed markup stays as typed.
import { hostOf, linkify, safeHref, type TextPiece } from './linkify';

export type Span =
  | TextPiece
  | { readonly kind: 'code'; readonly text: string }
  | { readonly kind: 'named_link'; readonly text: string; readonly href: string; readonly host: string }
  | { readonly kind: 'em' | 'strong'; readonly spans: readonly Span[] };

export interface Item {
  readonly number: string | undefined;
  readonly indent: number;
  readonly spans: readonly Span[];
}

export type Block =
  | { readonly kind: 'text' | 'quote'; readonly spans: readonly Span[] }
  | { readonly kind: 'code'; readonly text: string }
  | { readonly kind: 'list'; readonly items: readonly Item[] };

// Each pattern stops at the next delimiter of its kind, which keeps parsing linear. A backtick after a letter
// does not start code, because some users type it as an apostrophe.
const kCode = /(?<![\p{sc=Latin}\p{sc=Cyrillic}\d`])(`{1,3})([^`\n]+)\1(?!`)/u;
const kNamedLink = /\[([^[\]\n\u202a-\u202e\u2066-\u2069]{1,200})\]\(((?:[^\s()]|\([^\s()]*\))+)\)/u;
const kToken = new RegExp(`${kCode.source}|${kNamedLink.source}|\\*+|\\n`, 'gu');
const kOpens = /(?<=^|[\s\p{Ps}\p{Pi}"'—，。：])\*{1,3}[\p{L}\p{N}\p{Sc}\p{So}\p{Ps}\p{Pi}"'`#@¿¡]/uy;
const kCloses = /(?<![\s/\\(])\*{1,3}(?:$|[\s\p{Pe}\p{Pf}\p{Pd}"'…，。：！？]|[.,;:!?](?!\w))/uy;
const kFence = /^```[\w+#.-]* *$/u;
const kQuote = /^>(?: |$)/u;
const kItem = /^( {0,8})(?:[-*]|(\d{1,3}[.)])) (?=\S)/u;

function isAt(pattern: RegExp, text: string, at: number): boolean {
  pattern.lastIndex = at;
  return pattern.test(text);
}

// Joins adjacent strings before detecting links, because an asterisk that was not markup may be part of a
// URL.
function joined(parts: readonly (Span | string)[]): Span[] {
  const runs: (Span | string)[] = [];
  for (const part of parts) {
    const last = runs.at(-1);
    if (typeof part === 'string' && typeof last === 'string') runs[runs.length - 1] = last + part;
    else runs.push(part);
  }
  return runs.flatMap((run) => (typeof run === 'string' ? linkify(run) : run));
}

function emphasized(stars: number, spans: readonly Span[]): Span {
  return { kind: stars === 1 ? 'em' : 'strong', spans: stars === 3 ? [emphasized(1, spans)] : spans };
}

export function spansOf(text: string): Span[] {
  const parts: (Span | string)[] = [];
  // Open emphasis markers. There is at most one of each length, which limits the nesting depth.
  let open: { readonly stars: number; readonly at: number }[] = [];
  let consumed = 0;
  for (const match of text.matchAll(kToken)) {
    const [token, , code, name, address = ''] = match;
    parts.push(text.slice(consumed, match.index));
    consumed = match.index + token.length;
    if (code !== undefined) {
      parts.push({ kind: 'code', text: code });
    } else if (name !== undefined) {
      const url = safeHref(address);
      parts.push(
        url === null ? token : { kind: 'named_link', text: name, href: url.href, host: hostOf(url) },
      );
    } else if (token === '\n') {
      open = [];
      parts.push(token);
    } else {
      const stars = token.length;
      const same = open.find((each) => each.stars === stars);
      // Three asterisks can close both an open * and an open **.
      const closed = !isAt(kCloses, text, match.index)
        ? []
        : same
          ? [same]
          : stars === 3 && open.length === 2
            ? [...open].reverse()
            : [];
      for (const each of closed) {
        parts.push(emphasized(each.stars, joined(parts.splice(each.at).slice(1))));
        open = open.filter(({ at }) => at < each.at);
      }
      if (closed.length > 0) continue;
      if (isAt(kOpens, text, match.index))
        open = [...open.filter((each) => each !== same), { stars, at: parts.length }];
      parts.push(token);
    }
  }
  return joined([...parts, text.slice(consumed)]);
}

export const plainText = (spans: readonly Span[]): string =>
  spans.map((span) => ('spans' in span ? plainText(span.spans) : span.text)).join('');

function itemOf(line: string): Item {
  const [head = '', indent = '', number] = kItem.exec(line) ?? [];
  return { number, indent: indent.length, spans: spansOf(line.slice(head.length)) };
}

export function blocksOf(text: string): Block[] {
  const lines = text.split('\n');
  const endsFence = lines.map((line) => line.trimEnd() === '```');
  const lastFence = endsFence.lastIndexOf(true);
  const blocks: Block[] = [];
  let consumed = 0;
  let at = 0;
  const run = (pattern: RegExp): string[] => {
    let end = at;
    while (pattern.test(lines[end] ?? '')) end += 1;
    return lines.slice(at, end);
  };
  const add = (block: Block, count: number): void => {
    if (consumed < at)
      blocks.push({ kind: 'text', spans: spansOf(`${lines.slice(consumed, at).join('\n')}\n`) });
    blocks.push(block);
    consumed = at += count;
  };
  while (at < lines.length) {
    const line = lines[at] ?? '';
    const items = run(kItem);
    if (at < lastFence && kFence.test(line)) {
      const code = lines.slice(at + 1, endsFence.indexOf(true, at + 1));
      add({ kind: 'code', text: code.join('\n') }, code.length + 2);
    } else if (line.startsWith('> ')) {
      const quoted = run(kQuote);
      add({ kind: 'quote', spans: spansOf(quoted.map((each) => each.slice(2)).join('\n')) }, quoted.length);
    } else if (items.length > 1) {
      // A single such line is more often a date, a signature or a correction than a list.
      add({ kind: 'list', items: items.map(itemOf) }, items.length);
    } else {
      at += 1;
    }
  }
  if (consumed < at) blocks.push({ kind: 'text', spans: spansOf(lines.slice(consumed).join('\n')) });
  return blocks;
}
