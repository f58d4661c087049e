// Restricts markdown-it's block rules, so that text which was not meant as Markdown stays as it was typed.
// docs/markdown.md lists the differences from CommonMark.
import type { MarkdownIt, StateBlock } from 'markdown-it';
import { builtinBlockRule, type BlockRule } from './builtin_rules';

const blockquote = builtinBlockRule('blockquote');
const heading = builtinBlockRule('heading');
const hr = builtinBlockRule('hr');
const list = builtinBlockRule('list');
const table = builtinBlockRule('table');

// The nesting level from which no further quote or list may start. A quote adds one level, and a list two. The
// limit exists because markdown-it drops the content of blocks that are nested deeper than its `maxNesting`.
const kDeepestContainer = 12;
const kMostTableCells = 1_500; // The most table cells in one message.
const kMostColumns = 100;
const kItem = /^(?:[-*]|\d{1,3}[.)]) +\S/u;

// Returns the text of a line. The indentation is removed, and so is the ">" of each enclosing block quote.
const contentOf = (state: StateBlock, line: number): string =>
  state.src.slice((state.bMarks[line] ?? 0) + (state.tShift[line] ?? 0), state.eMarks[line] ?? 0);

const indentOf = (state: StateBlock, line: number): number => (state.sCount[line] ?? 0) - state.blkIndent;

// Whether a quote or a list may start on this line. Outside a list, an indented ">" or "-" starts neither,
// because it is more likely part of pasted code.
const mayOpenContainer = (state: StateBlock, line: number): boolean =>
  state.level < kDeepestContainer && (state.blkIndent > 0 || indentOf(state, line) === 0);

// Replaces the paragraph rule. Every line keeps its indentation, and no markup continues on the next line.
const textLine: BlockRule = (state, line) => {
  const token = state.push('inline', '', 0);
  token.content = state.getLines(line, line + 1, state.blkIndent, false);
  token.map = [line, line + 1];
  token.children = [];
  state.line = line + 1;
  return true;
};

// A quote needs a space after its marker, and ends at the first line without a marker.
const quote: BlockRule = (state, start, limit, silent) => {
  if (!contentOf(state, start).startsWith('> ') || !mayOpenContainer(state, start)) return false;
  let end = start + 1;
  while (end < limit && indentOf(state, end) >= 0 && /^>(?: |$)/u.test(contentOf(state, end))) end += 1;
  return blockquote(state, start, end, silent);
};

function hasNeighboringItem(state: StateBlock, start: number, step: 1 | -1, limit: number): boolean {
  for (let line = start + step; line >= 0 && line < limit; line += step) {
    if (kItem.test(contentOf(state, line))) return true;
    if (!state.isEmpty(line) && indentOf(state, line) <= 0) return false;
  }
  return false;
}

// A list that is not inside another list needs at least two items, because a single line that looks like an
// item is more often a date ("3. May"), a signature ("- Ann") or a line of a diff.
const listOfSeveral: BlockRule = (state, start, limit, silent) =>
  kItem.test(contentOf(state, start)) &&
  mayOpenContainer(state, start) &&
  (state.blkIndent > 0 ||
    hasNeighboringItem(state, start, 1, limit) ||
    hasNeighboringItem(state, start, -1, limit)) &&
  list(state, start, limit, silent);

const cellsOf = (row: string): string[] =>
  row
    .trimEnd()
    .replace(/^\||(?<!\\)\|$/gu, '')
    .split(/(?<!\\)\|/u);

// Whether a table cell holds only the second half of a link, because a "|" in the link's label was taken for
// the border between two cells.
const endsSplitLink = (cell: string): boolean => /^[^[]*\]\(/u.test(cell);

// A table ends just before any line of one of these kinds:
// - a line without a "|";
// - a row with more cells than the header, because markdown-it would drop the extra cells;
// - a row in which a "|" would cut a link in two.
const completeTable: BlockRule = (state, start, limit, silent) => {
  if (start + 2 > limit || !table(state, start, limit, true)) return false;
  const columns = cellsOf(contentOf(state, start)).length;
  const isRow = (row: string): boolean =>
    row.includes('|') && cellsOf(row).every((cell, at) => at < columns && !endsSplitLink(cell));
  // Limit the number of cells. markdown-it fills short rows with empty cells, so a small message could
  // otherwise produce a huge table.
  const used = state.env as { cells?: number };
  const mostRows = Math.floor((kMostTableCells - (used.cells ?? 0)) / columns);
  if (mostRows < 1 || columns > kMostColumns || !isRow(contentOf(state, start))) return false;
  let end = start + 2;
  while (end < limit && end - start <= mostRows && isRow(contentOf(state, end))) end += 1;
  used.cells = (used.cells ?? 0) + (end - start - 1) * columns;
  return table(state, start, end, silent);
};

// A heading is not indented and does not end in #. It starts with one to six # and a space. A single # can
// also be a root shell's prompt or begin a comment in a script. A line with a single # is therefore a heading
// only if all of the following hold:
// - The line is the first one, or follows a blank line.
// - Its text begins with a capital letter, a letter of a script without case, or a symbol such as an emoji.
// - The next line does not look like code.
const title: BlockRule = (state, start, limit, silent) => {
  const line = contentOf(state, start);
  if (!line.startsWith('#') || indentOf(state, start) > 0 || line.trimEnd().endsWith('#')) return false;
  const isTitle =
    /^#{2,6} +\S/u.test(line) ||
    (/^# [\p{Lu}\p{Lo}\p{So}]/u.test(line) &&
      (start === 0 || state.isEmpty(start - 1)) &&
      !/^(?:[\p{Ll}$./]|# |\w+=)/u.test(contentOf(state, start + 1)));
  return isTitle && heading(state, start, limit, silent);
};

// A horizontal rule needs blank lines around it. Dashes that are directly next to a line of text are usually
// an underline, or part of pasted output.
const separator: BlockRule = (state, start, limit, silent) =>
  start > 0 &&
  start + 1 < limit &&
  state.isEmpty(start - 1) &&
  state.isEmpty(start + 1) &&
  hr(state, start, limit, silent);

export function chatBlocks({ block: { ruler } }: MarkdownIt): void {
  const rules = {
    table: completeTable,
    blockquote: quote,
    hr: separator,
    list: listOfSeveral,
    heading: title,
    paragraph: textLine,
  };
  for (const [name, rule] of Object.entries(rules)) ruler.at(name, rule);
  ruler.enableOnly(Object.keys(rules));
}
