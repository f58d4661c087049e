// Parses messages for the views. Most messages contain no markup, and never cause the parser to be loaded.
import { onDemand } from '../loading/loader';
import { renderCostOf, type MarkdownNode } from './markdown_tree';
import { findReferences, kUrlStart } from './references';

export const markdownParser = onDemand(() => import('./commonmark_parser'));

const kMarkup = /[*`]|~~|(?<!\w)_|\]\(|^(?:> |#+ |- |\d+[.)] | *---)|\|[^\n]*\n[ |:]*-/mu;
const kMostCachedChars = 1_000_000;
// A message whose `renderCostOf` exceeds this limit would block the page, so it is shown as it was typed.
const kHighestRenderCost = 2_400;

const cache = new Map<string, readonly MarkdownNode[]>();
let cachedChars = 0;

export const hasMarkup = (text: string): boolean => kMarkup.test(text);

export const needsParser = (text: string): boolean => hasMarkup(text) || kUrlStart.test(text);

function splitAtMentions(text: string): MarkdownNode[] {
  const nodes: MarkdownNode[] = [];
  let consumed = 0;
  for (const { start, text: typed } of findReferences(text)) {
    nodes.push(text.slice(consumed, start), { kind: 'mention', text: typed });
    consumed = start + typed.length;
  }
  return [...nodes, text.slice(consumed)];
}

function remember(text: string, nodes: readonly MarkdownNode[]): void {
  for (const oldest of cache.keys()) {
    if (cachedChars + text.length <= kMostCachedChars) break;
    cache.delete(oldest);
    cachedChars -= oldest.length;
  }
  cache.set(text, nodes);
  cachedChars += text.length;
}

// Returns undefined if the text needs the parser, and the parser has not loaded yet. A component that calls
// this function renders again once the parser has loaded.
export function markdownOf(text: string): readonly MarkdownNode[] | undefined {
  const cached = cache.get(text);
  if (cached) return cached;
  if (!needsParser(text) && !text.includes('@')) return [text];
  const parsed = needsParser(text) ? markdownParser.value?.parseMarkdown(text) : splitAtMentions(text);
  if (!parsed) return undefined;
  const nodes = renderCostOf(parsed) > kHighestRenderCost ? [text] : parsed;
  remember(text, nodes);
  return nodes;
}
