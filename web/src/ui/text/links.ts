// Detects URLs with linkify-it. Only http, https and mailto URLs become links.
import { LinkifyIt, REBuilder } from 'linkify-it';
import type { Link, MarkdownNode } from './markdown_tree';
import { findReferences, kUrlStart, type Reference } from './references';
import { kBodyLimitBytes } from './text_limits';

export interface FoundLink {
  readonly kind: 'link';
  readonly start: number;
  readonly text: string;
  readonly link: Link;
}

const kAllowedSchemes = ['http:', 'https:', 'mailto:'];
// Hosts that browsers accept and linkify-it does not: names with an underscore, and IPv6 addresses that are
// directly followed by markup such as "~~".
const kUnusualHost = /(?<=^https?:\/\/)(?:\[[\da-f:.]{2,45}\]|[a-z\d.-]{1,30}_[\w-]{0,30}[a-z\d])/iu;
const kLongestUserInfo = 1_000;
const kMostHostLabels = 127; // The limit of DNS.
const kMostLinksInWord = 20;
const kSentencePunctuation = '.,;:!?*~';

// Relaxes linkify-it's patterns where they would miss a URL or cut it short.
class UrlPatterns extends REBuilder {
  // Returns the pattern for the user name and password before the host. linkify-it's default allows only 50
  // characters, which is too few for many access tokens. It also allows "?" and "#", and so mistakes an email
  // address in a query for the user name and the host.
  override get_auth(): RegExp {
    return new RegExp(`(?:(?:(?!${this.src_ZCc}|[@/?#[\\]()]).){1,${kLongestUserInfo}}@)?`);
  }

  // Returns the pattern for the host and the port. linkify-it's default allows only 11 labels in a host name.
  override get_url_host_port(): RegExp {
    const label = this.get_domain().source;
    const name = `(?:${label}\\.){0,${kMostHostLabels - 1}}${label}`;
    const host = `(?:${this.get_ipv6_url_host().source}|${name})`;
    return new RegExp(host + this.get_port().source + this.get_host_terminator().source);
  }

  // Returns the pattern for the characters at which a URL's path may end. linkify-it's default includes all
  // non-ASCII punctuation, so /wiki/L’Aquila would end at the apostrophe. This pattern leaves that
  // punctuation out. That is safe because findReferences() has already ended the URL at the common non-ASCII
  // sentence punctuation, such as "。".
  override get_path_terminator(): RegExp {
    return new RegExp(`${this.src_ZCc}|${this.get_text_separators().source}|[()[\\]{}.,"'?!;-]`);
  }

  // Returns the pattern for further text that a path may contain: a pair of brackets or single quotes, with
  // content of any length, as in /search?q=(a:(b:(c:1))). linkify-it's own patterns limit the length and the
  // nesting. linkify-it puts this pattern in front of other alternatives, so the pattern must end with "|".
  override get_path_extra(): RegExp {
    const pair = (open: string, close: string): string =>
      `${this.escapeRE(open)}(?:(?!${this.src_ZCc}|${this.escapeRE(close)}).)+${this.escapeRE(close)}|`;
    return new RegExp(pair('(', ')') + pair('[', ']') + pair('{', '}') + pair("'", "'"));
  }
}

// `urlAuth` allows a user name and a password before the host.
const detector = new LinkifyIt({ rebuilder: new UrlPatterns(), urlAuth: true, maxLength: kBodyLimitBytes });

// Returns undefined if the address is invalid or its scheme is not allowed.
export function linkTo(address: string, isNamed: boolean, children: MarkdownNode[]): Link | undefined {
  try {
    const { protocol, pathname, host, href } = new URL(address);
    if (!kAllowedSchemes.includes(protocol)) return undefined;
    if (protocol === 'mailto:' && !pathname.includes('@')) return undefined;
    return { kind: 'link', href, host: protocol === 'mailto:' ? pathname : host, isNamed, children };
  } catch {
    return undefined;
  }
}

// Returns the link at the beginning of `text`, if there is one. `start` is not an index into `text`: it is
// only copied into the result, as the link's offset in the surrounding text.
function linkAtStart(text: string, start: number): FoundLink | undefined {
  const scheme = /^www\./iu.test(text) ? 'https://' : '';
  // `probe` is a copy of the URL in a form that linkify-it accepts. The replacements keep the length
  // unchanged, so that the end of the match in `probe` also shows where the URL ends in `text`. A mailto URL
  // is treated as an http URL, so that it may have a query such as ?subject=Hi.
  const probe = (scheme + text)
    .replace(/^mailto:/iu, 'http://')
    .replace(kUnusualHost, (host) => 'x'.repeat(host.length));
  const detected = text.slice(0, Math.max(0, (detector.matchAtStart(probe)?.lastIndex ?? 0) - scheme.length));
  // End the URL at "**", which closes bold text. In Chinese, more text may follow the asterisks without a
  // space, and that text would otherwise become part of the URL.
  let end = detected.includes('**') ? detected.indexOf('**') : detected.length;
  while (end > 0 && kSentencePunctuation.includes(detected.charAt(end - 1))) end -= 1;
  const url = detected.slice(0, end);
  const link = kUrlStart.test(url) ? linkTo(scheme + url, false, [url]) : undefined;
  return link && { kind: 'link', start, text: url, link };
}

// Returns the links in a reference, which is a possible URL that findReferences() has found. One reference
// may hold several links, as in "(https://a.test)(https://b.test)".
export function linksIn({ start, text }: Reference): FoundLink[] {
  const links: FoundLink[] = [];
  for (let at = 0; links.length < kMostLinksInWord;) {
    const found = linkAtStart(text.slice(at), start + at);
    if (!found) return links;
    links.push(found);
    at += found.text.length;
    const gap = text.slice(at).search(kUrlStart);
    if (gap < 0) return links;
    at += gap;
  }
  return links;
}

// Splits a text without Markdown, such as a topic, into text and links.
export function splitAtLinks(text: string): (string | Link)[] {
  const pieces: (string | Link)[] = [];
  let consumed = 0;
  for (const found of findReferences(text).flatMap((each) => (each.kind === 'url' ? linksIn(each) : []))) {
    pieces.push(text.slice(consumed, found.start), found.link);
    consumed = found.start + found.text.length;
  }
  return [...pieces, text.slice(consumed)];
}
