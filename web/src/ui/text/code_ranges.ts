// Finds the code blocks and code spans in a message, by the rules in docs/markdown.md. These rules differ
// from CommonMark's, because people paste code blocks without putting the fences on their own lines, and type
// backticks as apostrophes. The node applies the same rules in src/service/markdown/chat_dialect.cc.

// A run of backticks or tildes that may open or close a code block.
export interface FenceRun {
  readonly marker: string;
  readonly start: number;
  readonly end: number;
  readonly lineStart: number;
  readonly startsLine: boolean; // Only indentation, quote markers and a list marker precede the run.
  readonly endsLine: boolean; // Only spaces follow the run.
  readonly hasOnlyInfo: boolean; // At most one word, such as a language's name, follows the run.
}

export interface CodeBlockRange {
  readonly opener: FenceRun;
  readonly closer: FenceRun;
}

const kLongestIndent = 16;
const kLongestSpanMarker = 8;
const kContainerPrefix = /^[ >]*(?:[-*] |\d+[.)] )?$/u;
const kLineEnd = /[ \t]*(?:[\r\n]|$)/uy;
const kInfo = /(?: *[\w+#.-]+)?[ \t]*(?:[\r\n]|$)/uy;
const kWordChar = /[a-zA-Z\d\u00c0-\u024f\u0400-\u04ff]/u;

export function matchesAt(pattern: RegExp, text: string, at: number): boolean {
  pattern.lastIndex = at;
  return pattern.test(text);
}

function findFenceRuns(text: string): FenceRun[] {
  const runs: FenceRun[] = [];
  let lineStart = 0;
  for (const { 0: run, index: start } of text.matchAll(/[\r\n]|`{3,}|~{3,}/gu)) {
    const end = start + run.length;
    if (run.length === 1) lineStart = end;
    else if (run.startsWith('`') || run.length === 3)
      runs.push({
        marker: run.charAt(0),
        start,
        end,
        lineStart,
        startsLine:
          start - lineStart <= kLongestIndent && kContainerPrefix.test(text.slice(lineStart, start)),
        endsLine: matchesAt(kLineEnd, text, end),
        hasOnlyInfo: matchesAt(kInfo, text, end),
      });
  }
  return runs;
}

// Whether the run of backticks may open a code block whose fences are not on their own lines, as is common with
// pasted code. A run that is in the middle of a line and is followed by a space opens no block, as in
// "type ``` first".
const opensPastedCode = (text: string, { marker, startsLine, endsLine, end }: FenceRun): boolean =>
  marker === '`' && (startsLine || endsLine || text[end] !== ' ');

// Returns the index of the run that closes the code block which `opener` opens, or -1. A closing fence on its
// own line is preferred, so that the code itself may contain backticks.
function findClosingRun(text: string, opener: FenceRun, runs: readonly FenceRun[], from: number): number {
  const isStandard = opener.startsLine && opener.hasOnlyInfo;
  const isPasted = opensPastedCode(text, opener);
  if (!isStandard && !isPasted) return -1;
  let first = -1;
  for (let index = from, run = runs[index]; run; run = runs[++index]) {
    if (run.marker !== opener.marker || run.end - run.start < opener.end - opener.start) continue;
    if (!isStandard) return index;
    if (run.startsLine && run.endsLine && run.start - run.lineStart <= opener.start - opener.lineStart)
      return index;
    if (first < 0 && isPasted) first = index;
  }
  return first;
}

// Finds the fenced code blocks in `text`. `isOpen` is true if backticks open a code block that the text does
// not close.
export function findCodeBlocks(text: string): { blocks: CodeBlockRange[]; isOpen: boolean } {
  const runs = findFenceRuns(text);
  const blocks: CodeBlockRange[] = [];
  let isOpen = false;
  for (let index = 0, opener = runs[0]; opener; opener = runs[++index]) {
    const closing = findClosingRun(text, opener, runs, index + 1);
    const closer = runs[closing];
    if (!closer) {
      isOpen ||= opensPastedCode(text, opener);
      continue;
    }
    index = closing;
    const isCodeSpan = closer.lineStart === opener.lineStart && !(opener.startsLine && closer.endsLine);
    if (!isCodeSpan) blocks.push({ opener, closer });
  }
  return { blocks, isOpen };
}

// Splits a line into pieces. The code spans, with their backticks, are at the odd indexes. A backtick
// directly after a digit or a Latin or Cyrillic letter does not open a code span.
export function splitAtCodeSpans(line: string): string[] {
  const pieces: string[] = [];
  const runs = [...line.matchAll(/`+/gu)];
  let consumed = 0;
  for (let index = 0, opener = runs[0]; opener; opener = runs[++index]) {
    const { length } = opener[0];
    if (length > kLongestSpanMarker || kWordChar.test(line.charAt(opener.index - 1))) continue;
    let closing = index + 1;
    while (closing < runs.length && runs[closing]?.[0].length !== length) closing += 1;
    const closer = runs[closing];
    if (!closer) continue;
    pieces.push(line.slice(consumed, opener.index), line.slice(opener.index, closer.index + length));
    consumed = closer.index + length;
    index = closing;
  }
  return [...pieces, line.slice(consumed)];
}

// Applies `change` to the parts of a text that are not code.
export function mapProse(text: string, change: (prose: string) => string): string {
  const changeLines = (lines: string): string =>
    lines.replace(/[^\r\n]+/gu, (line) =>
      splitAtCodeSpans(line)
        .map((piece, index) => (index % 2 ? piece : change(piece)))
        .join(''),
    );
  let result = '';
  let consumed = 0;
  for (const { opener, closer } of findCodeBlocks(text).blocks) {
    result += changeLines(text.slice(consumed, opener.start)) + text.slice(opener.start, closer.end);
    consumed = closer.end;
  }
  return result + changeLines(text.slice(consumed));
}

// Whether the text before the cursor ends inside a code block or a code span that is still being typed.
export function endsInCode(beforeCursor: string): boolean {
  const { blocks, isOpen } = findCodeBlocks(beforeCursor);
  const lineStart = Math.max(beforeCursor.lastIndexOf('\n') + 1, blocks.at(-1)?.closer.end ?? 0);
  return isOpen || /(?:^|[\s(])`/u.test(splitAtCodeSpans(beforeCursor.slice(lineStart)).at(-1) ?? '');
}
