// Parses a message with markdown-it, and converts the tokens to a tree. This module is loaded on demand.
import MarkdownIt, { type Token } from 'markdown-it';
import cjkFriendly from 'markdown-it-cjk-friendly';
import { chatBlocks } from './block_rules';
import { languageOf } from './code_languages';
import { findCodeBlocks, splitAtCodeSpans, type CodeBlockRange } from './code_ranges';
import { chatInlines } from './inline_rules';
import { linkTo } from './links';
import {
  isBlock,
  textOf,
  type CodeBlock,
  type ElementTag,
  type Link,
  type MarkdownElement,
  type MarkdownNode,
} from './markdown_tree';

export { splitAtLinks } from './links';

// These two placeholders hide a message's code blocks and literal backticks while markdown-it parses the
// message. The placeholders are noncharacters, which Unicode reserves for such internal use.
const kBlockMark = '\ufdd0'; // Stands for a whole code block.
const kLiteralBacktick = '\ufdd1';
const kDeepestInline = 4;
// The longest label of a named link. A longer label could push the link's host out of view.
const kLongestLabel = 200;
const kDirectionalControls = /[\u202a-\u202e\u2066-\u2069]/u;

const kOptions = { html: false, maxNesting: 20 };

const markdown = new MarkdownIt(kOptions).use(cjkFriendly).use(chatBlocks).use(chatInlines);

function codeBlockOf(text: string, { opener, closer }: CodeBlockRange): CodeBlock {
  const lines = text.slice(opener.end, closer.start).split('\n');
  const hasClosingLine = lines.length > 1 && /^[ >]*$/u.test(lines.at(-1) ?? '');
  if (hasClosingLine) lines.pop();
  // Decide whether the word after the opening fence names the language or is part of the code. If the closing
  // fence is not on a line of its own, the code was probably pasted between the fences, so the word counts as
  // code unless it is a known language.
  const firstLine = lines[0]?.trim() ?? '';
  const hasInfoLine =
    opener.hasOnlyInfo &&
    (firstLine === '' || (lines.length > 1 && (hasClosingLine || languageOf(firstLine) !== undefined)));
  const prefix = opener.startsLine ? text.slice(opener.lineStart, opener.start) : '';
  const indent = new RegExp(`^[ ${prefix.includes('>') ? '>' : ''}]{0,${prefix.length}}`, 'u');
  const code = lines.map((line, index) => (index === 0 ? line : line.replace(indent, '')));
  return {
    kind: 'code_block',
    info: hasInfoLine ? firstLine : '',
    text: code.slice(Number(hasInfoLine)).join('\n'),
  };
}

// The code blocks and code spans of one message, in order. Before markdown-it parses the message, they are
// cut out of the text and replaced by placeholders.
interface HiddenCode {
  readonly blocks: CodeBlock[];
  readonly spans: string[];
}

// Replaces the content of each code span by its index, so that a "|" in code does not split a table cell.
function hideCodeSpans(prose: string, { spans }: HiddenCode): string {
  if (!prose.includes('`')) return prose;
  const hide = (piece: string, index: number): string =>
    index % 2 ? `\`${spans.push(piece) - 1}\`` : piece.replaceAll('`', kLiteralBacktick);
  return prose.replace(/[^\n]+/gu, (line) => splitAtCodeSpans(line).map(hide).join(''));
}

function hideCode(text: string, code: HiddenCode): string {
  let source = '';
  let consumed = 0;
  for (const range of findCodeBlocks(text).blocks) {
    const { opener, closer } = range;
    code.blocks.push(codeBlockOf(text, range));
    source += hideCodeSpans(text.slice(consumed, opener.start), code);
    source += `${opener.startsLine ? '' : '\n'}${kBlockMark}${closer.endsLine ? '' : '\n'}`;
    consumed = closer.end;
  }
  return source + hideCodeSpans(text.slice(consumed), code);
}

function elementOf(token: Token): MarkdownElement {
  const tag = token.type === 'heading_open' ? 'heading' : (token.tag as ElementTag);
  let detail: string | undefined;
  if (tag === 'heading') detail = token.tag.slice(1);
  else if (tag === 'li' && token.info !== '') detail = token.info + token.markup;
  else if (tag === 'th' || tag === 'td')
    detail = token.attrGet('style')?.toString().replace('text-align:', '');
  return { kind: 'element', tag, children: [], detail };
}

// Joins adjacent strings, so that a text of many lines is one node.
function append(siblings: MarkdownNode[], node: MarkdownNode): void {
  const last = siblings.at(-1);
  if (typeof node === 'string' && typeof last === 'string') siblings[siblings.length - 1] = last + node;
  else if (node !== '') siblings.push(node);
}

// As in CommonMark, if the code begins and ends with a space, one space is removed from each end. Those
// spaces serve only to separate the code from the backticks.
function codeSpanOf(span: string): MarkdownElement {
  const marker = /^`+/u.exec(span)?.[0].length ?? 0;
  const code = span.slice(marker, -marker);
  const isPadded = code.startsWith(' ') && code.endsWith(' ') && code.trim() !== '';
  return { kind: 'element', tag: 'code', children: [isPadded ? code.slice(1, -1) : code] };
}

// Converts `[label](address)` to a link. The text is instead shown as it was typed if the address is invalid,
// or if the label is blank, too long or has Unicode direction controls. Such a label could keep the reader
// from seeing which host the link leads to.
function namedLinkOf(hiddenAddress: string, label: MarkdownNode[], { spans }: HiddenCode): MarkdownNode[] {
  const address = hiddenAddress
    .replace(/`(\d+)`/gu, (typed, index: string) => spans[Number(index)] ?? typed)
    .replaceAll(kLiteralBacktick, '`');
  const words = textOf(label);
  const isSafeLabel =
    words.trim() !== '' && words.length <= kLongestLabel && !kDirectionalControls.test(words);
  const link = isSafeLabel ? linkTo(address, true, label) : undefined;
  return link ? [link] : ['[', ...label, '](', linkTo(address, false, [address]) ?? address, ')'];
}

function appendText(siblings: MarkdownNode[], text: string, code: HiddenCode): void {
  const [before = '', after] = text.replaceAll(kLiteralBacktick, '`').split(kBlockMark);
  if (after === undefined || before.trim() !== '') append(siblings, before);
  if (after !== undefined) append(siblings, code.blocks.shift() ?? '');
}

function appendInlines(line: MarkdownNode[], tokens: readonly Token[], code: HiddenCode): void {
  const open: { readonly token: Token; readonly children: MarkdownNode[] }[] = [];
  for (const token of tokens) {
    const closed = token.nesting < 0 ? open.pop() : undefined;
    const siblings = open.at(-1)?.children ?? line;
    if (token.nesting > 0) {
      // Emphasis or strikethrough that is nested more than kDeepestInline levels deep gets no element. Its
      // content is added directly to its parent.
      const isTooDeep = open.length >= kDeepestInline && token.type !== 'link_open';
      open.push({ token, children: isTooDeep ? siblings : [] });
    } else if (closed?.token.type === 'link_open') {
      for (const node of namedLinkOf(String(closed.token.attrGet('href') ?? ''), closed.children, code))
        append(siblings, node);
    } else if (closed) {
      if (closed.children !== siblings) siblings.push({ ...elementOf(token), children: closed.children });
    } else if (token.type === 'code_inline')
      siblings.push(codeSpanOf(code.spans[Number(token.content)] ?? ''));
    else if (token.type === 'mention') siblings.push({ kind: 'mention', text: token.content });
    else if (token.type === 'link') siblings.push(token.meta?.['link'] as Link);
    else appendText(siblings, token.content, code);
  }
}

// Parses `source` into a tree. Line breaks and blank lines between lines of text are kept. Next to a block
// such as a list or a table they are dropped, because the block's margin provides the space.
function treeOf(source: string, code: HiddenCode): MarkdownNode[] {
  const lines = source.split('\n');
  const root: MarkdownNode[] = [];
  const open: MarkdownNode[][] = [];
  let lastLine = -1;
  const appendGap = (siblings: MarkdownNode[], end: number): void => {
    if (isBlock(siblings.at(-1))) return;
    const blank = lines.slice(lastLine + 1, end).map((line) => (siblings === root ? line : ''));
    if (siblings.length > 0) append(siblings, ['', ...blank].join('\n') + (end < lines.length ? '\n' : ''));
    else if (siblings === root)
      append(siblings, blank.join('\n') + (end > 0 && end < lines.length ? '\n' : ''));
  };
  for (const token of markdown.parse(source, {})) {
    const siblings = open.at(-1) ?? root;
    if (token.nesting < 0) {
      open.pop();
    } else if (token.type === 'inline') {
      const [line = lastLine] = token.map ?? [];
      if (token.content.trim() !== kBlockMark) appendGap(siblings, line);
      appendInlines(siblings, token.children ?? [], code);
      lastLine = line;
    } else {
      const element = elementOf(token);
      siblings.push(element);
      if (token.nesting > 0) open.push(element.children);
    }
  }
  appendGap(root, lines.length);
  return root;
}

export function parseMarkdown(text: string): MarkdownNode[] {
  const code: HiddenCode = { blocks: [], spans: [] };
  const normalized = text.replace(/\r\n?/gu, '\n').replace(/[\ufdd0\ufdd1]/gu, '\ufffd');
  return treeOf(hideCode(normalized, code), code);
}
