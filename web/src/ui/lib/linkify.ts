// Splits message text into plain pieces and links. What comes out is data: the page shows every piece as a text node, never as HTML.
// Only http, https and mailto become links; whatever else looks like an address stays text.

export type TextPiece = { kind: 'text'; text: string } | { kind: 'link'; text: string; href: string; host: string };

const kAllowedSchemes: ReadonlySet<string> = new Set(['http:', 'https:', 'mailto:']);
// Quotation marks and the commas and stops of other scripts end an address, too.
const kCandidate = /\b(?:https?:\/\/|mailto:|www\.(?=[\p{L}\p{N}]))[^\s<>"'`“”„«»…،؛\u3000-\u303f\uff01-\uff0f\uff1a-\uff1f\p{Cc}\u200e\u200f\u202a-\u202e\u2066-\u2069]+/giu;
const kClosing: Readonly<Record<string, string>> = { ')': '(', ']': '[', '}': '{' };
const kTrailingPunctuation = '.,;:!?*_~';

// Punctuation at the end belongs to the sentence, and a closing bracket too unless the address itself opened it.
function trimmedLength(candidate: string): number {
  const unopened = new Map(Object.entries(kClosing).map(([closing, opening]) => [closing, candidate.split(closing).length - candidate.split(opening).length]));
  let end = candidate.length;
  while (end > 0) {
    const last = candidate.charAt(end - 1);
    const count = unopened.get(last);
    if (count !== undefined) {
      if (count <= 0) break;
      unopened.set(last, count - 1);
    } else if (!kTrailingPunctuation.includes(last)) {
      break;
    }
    end -= 1;
  }
  return end;
}

// The address of a candidate, or null where it is not one that may be opened.
export function safeHref(candidate: string): URL | null {
  try {
    const url = new URL(candidate);
    if (!kAllowedSchemes.has(url.protocol)) return null;
    if (url.protocol === 'mailto:' ? !url.pathname.includes('@') : url.hostname === '') return null;
    return url;
  } catch {
    return null;
  }
}

// It is in ASCII, so that a name in look-alike letters shows itself.
export const hostOf = (url: URL): string => (url.protocol === 'mailto:' ? url.pathname : url.host);

export function linkify(text: string): TextPiece[] {
  const pieces: TextPiece[] = [];
  let taken = 0;
  for (const match of text.matchAll(kCandidate)) {
    const shown = match[0].slice(0, trimmedLength(match[0]));
    const url = safeHref(/^www\./iu.test(shown) ? `https://${shown}` : shown);
    if (url === null) continue;
    if (match.index > taken) pieces.push({ kind: 'text', text: text.slice(taken, match.index) });
    pieces.push({ kind: 'link', text: shown, href: url.href, host: hostOf(url) });
    taken = match.index + shown.length;
  }
  if (taken < text.length) pieces.push({ kind: 'text', text: text.slice(taken) });
  return pieces;
}
