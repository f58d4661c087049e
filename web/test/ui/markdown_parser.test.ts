import { expect, test } from 'vitest';
import { blocksOf, type Span } from '../../src/ui/text/markdown_parser';

const inline = (spans: readonly Span[]): string =>
  spans
    .map((span) =>
      span.kind === 'text'
        ? span.text
        : `${span.kind}{${'spans' in span ? inline(span.spans) : span.text}${span.kind === 'named_link' ? ` ${span.host}` : ''}}`,
    )
    .join('');
const drawn = (text: string): string =>
  blocksOf(text)
    .map((block) => {
      if (block.kind === 'list')
        return block.items.map((item) => `item${item.number ?? ''}{${inline(item.spans)}}`).join('');
      if (block.kind === 'code') return `pre{${block.text}}`;
      return block.kind === 'text' ? inline(block.spans) : `quote{${inline(block.spans)}}`;
    })
    .join('');

test.each([
  ['*a* (**b c**), ***d***.', 'em{a} (strong{b c}), strong{em{d}}.'],
  ['**a *b*** *`c* d`*', 'strong{a em{b}} em{code{c* d}}'],
  ['**https://a.b/c** https://a.b/(*x)/*y*/z', 'strong{link{https://a.b/c}} link{https://a.b/(*x)/*y*/z}'],
  [
    '[bank.test](https://bank.test@else.test/a_(b)) [me](mailto:a@b.test)',
    'named_link{bank.test else.test} named_link{me a@b.test}',
  ],
  ['a\n\n```c++\n  *b*\n\n> c\n```\nd', 'a\n\npre{  *b*\n\n> c}d'],
  ['> a\n>\n> *b*\nc', 'quote{a\n\nem{b}}c'],
  ['- a\n* **b**\n7. c', 'item{a}item{strong{b}}item7.{c}'],
])('%j is formatted', (typed, shown) => {
  expect(drawn(typed)).toBe(shown);
});

test('ordinary text stays as typed', () => {
  for (const text of [
    'snake_case __init__ _x_',
    '2*3*4, 2 * 3 * 4, 2**3**4',
    '¯\\_(ツ)_/¯',
    'C:\\Users\\*\\a_b\\*.* \\\\host\\x',
    '  a   b\n\n\n\tc\n',
    'rm *.o *.a *old*.txt src/**/*',
    'f(*args, **kwargs)',
    '/* so */',
    '*_* *-* ****',
    'Kolleg*innen und Leser*innen',
    'don`t, it`s',
    '*a\nb*',
    '```\nnever closed',
    '24. Dezember',
    '- Ann',
    '-1\n-2',
    '>_<',
    '>',
    '# 1 <b>&amp;</b>',
    'a[0](x)',
    '[x](javascript:alert(1)) [x](data:text/html,x) [x](//a.b)',
  ])
    expect(drawn(text)).toBe(text);
});

// Each input is twenty times the largest message, so quadratic parsing would take many minutes.
test('pathological input is parsed quickly', () => {
  for (const piece of [
    '*a ',
    '*',
    '`',
    ' ``a`',
    '[',
    '[a](',
    '[a](()',
    '```a\n',
    '>\n',
    '- a\n',
    ')',
    ' ',
    '*a **b c* ',
  ]) {
    expect(blocksOf(`https://a.b/${piece.repeat(330_000 / piece.length)}`).length).toBeGreaterThan(0);
  }
});
