// Splits message text into plain text and links. The views render each piece as a text node, never as HTML.
// Only http, https and mailto URLs become links.

export type TextPiece =
  | { kind: 'text'; text: string }
  | { kind: 'link'; text: string; href: string; host: string };

const kAllowedSchemes: ReadonlySet<string> = new Set(['http:', 'https:', 'mailto:']);
// A URL also ends at quotation marks, and at the commas and full stops of other scripts.
const kCandidate =
  /\b(?:https?:\/\/|mailto:|www\.(?=[\p{L}\p{N}]))[^\s<>"'`“”„«»…،؛\u3000-\u303f\uff01-\uff0f\uff1a-\uff1f\p{Cc}\u200e\u200f\u202a-\u202e\u2066-\u2069]+/giu;
const kClosing: Readonly<Record<string, string>> = { ')': '(', ']': '[', '}': '{' };
const kTrailingPunctuation = '.,;:!?*_~';

// Returns the URL's length without trailing punctuation, which belongs to the sentence. A closing bracket is
// kept only if the URL contains its opening bracket.
function trimmedLength(candidate: string): number {
  const unopened = new Map(
    Object.entries(kClosing).map(([closing, opening]) => [
      closing,
      candidate.split(closing).length - candidate.split(opening).length,
    ]),
  );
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

// Parses a URL. Returns null if it is invalid or its scheme is not allowed.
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

// The host is in ASCII (Punycode), which exposes names made of look-alike letters.
export const hostOf = (url: URL): string => (url.protocol === 'mailto:' ? url.pathname : url.host);

export function linkify(text: string): TextPiece[] {
  const pieces: TextPiece[] = [];
  let consumed = 0;
  for (const match of text.matchAll(kCandidate)) {
    const shown = match[0].slice(0, trimmedLength(match[0]));
    const url = safeHref(/^www\./iu.test(shown) ? `https://${shown}` : shown);
    if (url === null) continue;
    if (match.index > consumed) pieces.push({ kind: 'text', text: text.slice(consumed, match.index) });
    pieces.push({ kind: 'link', text: shown, href: url.href, host: hostOf(url) });
    consumed = match.index + shown.length;
  }
  if (consumed < text.length) pieces.push({ kind: 'text', text: text.slice(consumed) });
  return pieces;
}
