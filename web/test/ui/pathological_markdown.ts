// Messages that are slow to parse or to lay out. Most of them have about the largest allowed size.

const kSize_bytes = 16_384;

// Returns `start`, then as many copies of `piece` as fit into the largest allowed message, then `end`.
function filled(piece: string, start = '', end = ''): string {
  const sizeOf = (text: string): number => new TextEncoder().encode(text).length;
  return start + piece.repeat((kSize_bytes - sizeOf(start + end)) / sizeOf(piece)) + end;
}

const kPieces = [
  ...[
    '*',
    '*a ',
    'a* ',
    '*a* ',
    '*a **b c* ',
    '_a ',
    '~~a ',
    '~~a~~ ',
    '中**',
    '中~~a',
    '\\*a',
    '*a*\n',
    '*\n',
  ],
  ...['`', ' ``a`', 'a`', ' `a` ', '```a\n', '```\n', ' ``` ', '~~~a\n', '```c\na\n```\n'],
  ...['[', '[a', '[]', '![', '[a](', '[a](()', '[a](http://', '[a](http://a "', '[a](http://a) '],
  ...[
    '> ',
    '>\n',
    '> a\nb\n',
    '- ',
    '- a\n',
    '- a\nb\n',
    '1. a\n\n',
    '> - a\n',
    '## a\n',
    '\n---\n',
    '\n',
    ' ',
  ],
  ...['|', '|a\n', '|a|\n|-|\n\n', '@a ', '@a/', '@', '#a ', '#', '<a ', '&a', '\u202e', 'e\u0301\u0301'],
  ...['http://', 'http://a ', 'http://a)', '[a](http://a)', 'www.', 'www.a_ ', 'mailto:'],
];

export const kPathologicalTexts: Readonly<Record<string, string>> = {
  ...Object.fromEntries(kPieces.map((piece) => [JSON.stringify(piece), filled(piece, '`x` @ann\n')])),
  ...Object.fromEntries(
    ['(', ')', "'a", '.', 'a.', 'a-', '!', '[a'].map((piece) => [
      `URL of ${piece}`,
      filled(piece, 'https://a'),
    ]),
  ),
  ...Object.fromEntries(
    [
      'c',
      'cpp',
      'cs',
      'css',
      'js',
      'ts',
      'java',
      'py',
      'rb',
      'sh',
      'sql',
      'xml',
      'yaml',
      'swift',
      'php',
    ].flatMap((language) =>
      ['a ', 'a', '(<"'].map((piece) => [
        `${language} code of ${piece}`,
        filled(`${piece.repeat(280 / piece.length)}\n`, `\`\`\`${language}\n`, '```'),
      ]),
    ),
  ),
  'nested emphasis': '*a '.repeat(2_700) + 'a* '.repeat(2_700),
  'nested brackets': `${'['.repeat(8_000)}a${']'.repeat(8_000)}(http://a)`,
  'nested lists': Array.from({ length: 120 }, (_, depth) => `${'  '.repeat(depth)}- a\n`).join(''),
  'growing backticks': Array.from({ length: 175 }, (_, length) => `${'`'.repeat(length)} @a`).join(' '),
  'sparse table': filled('|\n', `${'|a'.repeat(1_000)}\n${'|-'.repeat(1_000)}\n`),
  'many sparse tables': filled(`${'|a'.repeat(48)}\n${'|-'.repeat(48)}\n${'|\n'.repeat(48)}\n`),
  // The following texts are at or just below the limits above which a message is shown unformatted.
  'largest table': `${'|abc'.repeat(20)}\n${'|-'.repeat(20)}\n${`${'|12345'.repeat(20)}\n`.repeat(74)}`,
  'longest list': '- a few words in an item\n'.repeat(595),
  'most links': 'www.a.test '.repeat(295),
  'most emphasis': '*a* some b '.repeat(1_195),
  'most mentions': '@ann, '.repeat(295),
  'most code blocks': '```c\nint a;\n```\n'.repeat(295),
  'most room links': '*a* #a #a #a '.repeat(170),
};
