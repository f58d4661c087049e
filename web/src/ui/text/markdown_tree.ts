// The result of parsing a message. It contains no HTML: a string is always shown as text.

export type ElementTag =
  | 'em'
  | 'strong'
  | 's'
  | 'code'
  | 'blockquote'
  | 'ul'
  | 'ol'
  | 'li'
  | 'heading'
  | 'hr'
  | 'table'
  | 'thead'
  | 'tbody'
  | 'tr'
  | 'th'
  | 'td';

export interface MarkdownElement {
  readonly kind: 'element';
  readonly tag: ElementTag;
  readonly children: MarkdownNode[];
  // A list item's number as it was typed, a heading's level, or a table cell's alignment.
  readonly detail?: string | undefined;
}

export interface Link {
  readonly kind: 'link';
  readonly href: string; // Always http, https or mailto.
  // The host in ASCII (Punycode), which exposes names made of look-alike letters. For mailto, the address.
  readonly host: string;
  readonly isNamed: boolean; // The children are a label, and not the URL.
  readonly children: MarkdownNode[];
}

export interface CodeBlock {
  readonly kind: 'code_block';
  readonly text: string;
  readonly info: string; // The word after the opening fence.
}

export interface Mention {
  readonly kind: 'mention';
  readonly text: string; // As typed, with the @ and any trailing punctuation.
}

export type MarkdownNode = string | MarkdownElement | Link | CodeBlock | Mention;

const kInlineTags: readonly ElementTag[] = ['em', 'strong', 's', 'code'];

export const isBlock = (node: MarkdownNode | undefined): boolean =>
  typeof node === 'object' &&
  (node.kind === 'code_block' || (node.kind === 'element' && !kInlineTags.includes(node.tag)));

// Returns the words without any markup. Each block is on its own lines.
export function textOf(nodes: readonly MarkdownNode[]): string {
  let text = '';
  nodes.forEach((node, index) => {
    const previous = nodes[index - 1];
    const endsLine = typeof previous === 'string' && previous.endsWith('\n');
    if (previous !== undefined && !endsLine && (isBlock(node) || isBlock(previous))) text += '\n';
    if (typeof node === 'string') text += node;
    else if (!('children' in node)) text += node.text;
    else if (node.kind === 'link') text += textOf(node.children);
    else if (node.tag === 'tr') text += node.children.map((cell) => textOf([cell])).join(' · ');
    else text += (node.tag === 'li' && node.detail ? `${node.detail} ` : '') + textOf(node.children);
  });
  return text;
}

// Returns the distinct names that follow an @, in lower case. Punctuation at the end of a name is not
// removed: "@Ann." gives "ann.".
export function mentionsIn(nodes: readonly MarkdownNode[]): string[] {
  const names = nodes.flatMap((node) => {
    if (typeof node === 'string' || node.kind === 'code_block') return [];
    return node.kind === 'mention' ? node.text.slice(1).toLowerCase() : mentionsIn(node.children);
  });
  return [...new Set(names)];
}

// Estimates the work of rendering and laying out the Markdown nodes, in units of the work for one table cell.
export function renderCostOf(nodes: readonly MarkdownNode[]): number {
  let cost = 0;
  for (const node of nodes) {
    // Each # in a text may become a link to a room, which adds to the cost. A text gets at most 50 such
    // links.
    if (typeof node === 'string') cost += 4 * (node.split('#', 51).length - 1);
    else if (node.kind !== 'element') cost += 8;
    else
      cost +=
        (['tr', 'th', 'td'].includes(node.tag) ? 1 : isBlock(node) ? 4 : 2) + renderCostOf(node.children);
  }
  return cost;
}
