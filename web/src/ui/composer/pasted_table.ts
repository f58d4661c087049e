// Converts cells that were copied from a spreadsheet into a Markdown table. Spreadsheets separate cells with
// tabs, and put a cell in quotation marks if it contains a line break.

const kCell = /(?:"((?:[^"]|"")*\n(?:[^"]|"")*)"|([^\t\n]*))(\t|\n|$)/gu;

function rowsOf(text: string): string[][] {
  const rows: string[][] = [[]];
  for (const [, quoted, plain = '', separator] of text.matchAll(kCell)) {
    rows.at(-1)?.push(quoted?.replaceAll('""', '"').replaceAll('\n', ' ') ?? plain);
    if (separator === '') break;
    if (separator === '\n') rows.push([]);
  }
  return rows;
}

// Returns undefined if the text is not a table. Code and terminal output contain tabs too. Unless the
// clipboard also holds an HTML table, the text therefore counts as a table only if it has at least three
// columns, and no row after the header starts with a tab.
export function markdownTableOf(pasted: string, hasHtmlTable: boolean): string | undefined {
  if (!pasted.includes('\t')) return undefined;
  const [header = [], ...body] = rowsOf(pasted.replace(/\r\n?/gu, '\n').replace(/\n$/u, ''));
  if (body.length === 0 || body.some((row) => row.length !== header.length)) return undefined;
  if (!hasHtmlTable && (header.length < 3 || body.some(([first]) => first === ''))) return undefined;
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.trim().replaceAll('|', '\\|')).join(' | ')} |`;
  return [header, header.map(() => '---'), ...body].map(line).join('\n');
}
