// Adds mentions and URLs to markdown-it's inline rules, and restricts emphasis, so that formulas, paths and
// identifiers stay as they were typed. docs/markdown.md lists the differences from CommonMark.
import type { MarkdownIt, StateInline } from 'markdown-it';
import { builtinInlineRule, type InlineRule } from './builtin_rules';
import { matchesAt } from './code_ranges';
import { linksIn, type FoundLink } from './links';
import { findReferences, type Reference } from './references';

const link = builtinInlineRule('link');
const text = builtinInlineRule('text');

// Matches a letter or punctuation mark of a writing system in which an emphasized word may have no spaces
// around it: Chinese, Japanese and Thai have no spaces, and Korean attaches particles to the word.
const kUnspaced = String.raw`[\p{scx=Han}\p{scx=Hiragana}\p{scx=Katakana}\p{sc=Hangul}\p{sc=Thai}\uff01-\uff60]`;
const kBeforeWord = String.raw`(?<=^|[\s\p{Ps}\p{Pi}"'—*_~]|\p{Extended_Pictographic}\ufe0f?|@[\w.-]{1,32}/)`;
const kWordStart = String.raw`[\p{L}\p{N}\p{Sc}\p{So}\p{Ps}\p{Pi}"'\x60#@¿¡]`;
const kAfterWord = String.raw`(?:$|[\s\p{Pe}\p{Pf}\p{Pd}\p{So}"'…،؟।*_~]|[.,;:!?](?!\w)|/\**@|${kUnspaced})`;
const sticky = (...alternatives: string[]): RegExp => new RegExp(alternatives.join('|'), 'uy');

const kOpeners: Readonly<Record<string, RegExp>> = {
  '*': sticky(
    String.raw`${kBeforeWord}\*{1,3}(?:~~|_)?${kWordStart}`,
    String.raw`${kBeforeWord}\*{2,3}[-+.<]+[\p{L}\p{N}]`,
    // Directly after a character of kUnspaced, one character between single asterisks is not emphasized,
    // because the asterisks usually mean multiplication, as in "长*宽*高" (length*width*height).
    String.raw`(?<=${kUnspaced})(?!\*[^*]\*)\*{1,3}${kWordStart}`,
    String.raw`\*{2,3}${kUnspaced}`,
  ),
  // `__init__` and `_x_` are not emphasized, because they are usually identifiers.
  _: sticky(String.raw`${kBeforeWord}_(?!._)(?:\*{1,2}|~~)?\p{L}`),
  '~': sticky(
    String.raw`${kBeforeWord}~~[*_]{0,3}${kWordStart}`,
    // Directly after a Chinese, Japanese, Korean or Thai character (kUnspaced), tildes start a strikethrough
    // only if another such character follows the closing tildes. Writers of those languages put tildes at the
    // end of a phrase to soften its tone, and do not mean strikethrough.
    String.raw`(?<=${kUnspaced})~~[^~]+~~${kUnspaced}`,
  ),
};
const kClosers: Readonly<Record<string, RegExp>> = {
  '*': sticky(String.raw`(?<![/\\(])(?:\*{1,3}(?!\*)${kAfterWord}|\*\*\p{L})`),
  _: sticky(String.raw`(?<![/\\(])_(?!_)${kAfterWord}`),
  '~': sticky(String.raw`~~(?!~)`),
};
const kEscapedEmphasis = /(?<=^|\s)\\([*_])(\p{L}[\p{L}\p{N} ]*)\\\1/uy;
const kDestination = /\]\((?:https?:\/\/|mailto:)/iuy;

// The mentions and links of the line that is being parsed. `next` is the index in `found` of the next mention
// or link that the parser will reach.
interface LineReferences {
  readonly found: readonly (Reference | FoundLink)[];
  next: number;
}

const referencesByLine = new WeakMap<StateInline, LineReferences>();

function nextReference(state: StateInline): Reference | FoundLink | undefined {
  let references = referencesByLine.get(state);
  if (!references) {
    const found = findReferences(state.src).flatMap<Reference | FoundLink>((each) =>
      each.kind === 'url' ? linksIn(each) : each,
    );
    referencesByLine.set(state, (references = { found, next: 0 }));
  }
  while ((references.found[references.next]?.start ?? Infinity) < state.pos) references.next += 1;
  return references.found[references.next];
}

// Emits a mention or a URL as one token, so that the asterisks and underscores in it are not markup.
const textOrReference: InlineRule = (state, silent) => {
  const reference = silent || state.level > 0 ? undefined : nextReference(state);
  if (!reference) return text(state, silent);
  if (reference.start === state.pos) {
    const token = state.push(reference.kind, '', 0);
    token.content = reference.text;
    if (reference.kind === 'link') token.meta = { link: reference.link };
    state.pos += reference.text.length;
    return true;
  }
  const { posMax } = state;
  state.posMax = Math.min(posMax, reference.start);
  const isText = text(state, silent);
  state.posMax = posMax;
  return isText;
};

// A backslash is an ordinary character, except where it escapes the emphasis markers around a word, as in
// \*this\*.
const escapedEmphasis: InlineRule = (state, silent) => {
  if (state.src[state.pos] !== '\\' || !matchesAt(kEscapedEmphasis, state.src, state.pos)) return false;
  const end = kEscapedEmphasis.lastIndex;
  if (!silent) state.pending += state.src.slice(state.pos, end).replaceAll('\\', '');
  state.pos = end;
  return true;
};

// Only an absolute address makes a link, so that code such as a[0](x) stays as it was typed.
const namedLink: InlineRule = (state, silent) => {
  if (state.src[state.pos] !== '[') return false;
  const { md } = state;
  const labelEnd = md.helpers.parseLinkLabel(state, state.pos, true);
  return labelEnd >= 0 && matchesAt(kDestination, state.src, labelEnd) && link(state, silent);
};

export function chatInlines(md: MarkdownIt): void {
  const { ruler } = md.inline;
  ruler.at('text', textOrReference);
  ruler.at('escape', escapedEmphasis);
  ruler.at('link', namedLink);
  ruler.enableOnly(['text', 'escape', 'backticks', 'strikethrough', 'emphasis', 'link']);
  md.normalizeLink = (address) => address;
  md.inline.State = class extends md.inline.State {
    override scanDelims(start: number, canSplitWord: boolean) {
      const run = super.scanDelims(start, canSplitWord);
      const allows = (patterns: typeof kOpeners): boolean => {
        const pattern = patterns[this.src.charAt(start)];
        return pattern !== undefined && matchesAt(pattern, this.src, start);
      };
      return {
        length: run.length,
        can_open: run.can_open && allows(kOpeners),
        can_close: run.can_close && allows(kClosers),
      };
    }
  };
}
