// Tests of the Markdown dialect that docs/markdown.md describes.
import { readFileSync } from 'node:fs';

import { beforeAll, expect, test } from 'vitest';
import { parseMarkdown } from '../../src/ui/text/commonmark_parser';
import { markdownOf, markdownParser } from '../../src/ui/text/markdown';
import { mentionsIn, textOf, type MarkdownNode } from '../../src/ui/text/markdown_tree';
import { loadPlainText } from '../../src/ui/text/plain_text';
import { kPathologicalTexts } from './pathological_markdown';

beforeAll(() => markdownParser.load());

function drawn(nodes: readonly MarkdownNode[] = []): string {
  const draw = (node: MarkdownNode): string => {
    if (typeof node === 'string') return node;
    if (node.kind === 'mention') return `mention{${node.text}}`;
    if (node.kind === 'code_block') return `pre${node.info && `:${node.info}`}{${node.text}}`;
    if (node.kind === 'element') return `${node.tag}${node.detail ?? ''}{${drawn(node.children)}}`;
    return node.isNamed
      ? `named_link{${drawn(node.children)} ${node.host}}`
      : `link{${drawn(node.children)}}`;
  };
  return nodes.map(draw).join('');
}

test.each([
  ['*a* (**b c**), ***d***.', 'em{a} (strong{b c}), em{strong{d}}.'],
  ['**a *b*** *`c* d`*', 'strong{a em{b}} em{code{c* d}}'],
  ['_so far_, ~~not **so**~~ \\*good\\*', 'em{so far}, s{not strong{so}} *good*'],
  ['请在**周五之前**交报告', '请在strong{周五之前}交报告'],
  ['これは**「重要」**です。*注意*して', 'これはstrong{「重要」}です。em{注意}して'],
  ['**중요(필독)**합니다 这是~~错误~~内容', 'strong{중요(필독)}합니다 这是s{错误}内容'],
  ['**https://a.b/c** https://a.b/(*x)/*y*/z', 'strong{link{https://a.b/c}} link{https://a.b/(*x)/*y*/z}'],
  [
    '[bank.test](https://bank.test@else.test/a_(b)) [me](mailto:a@b.test)',
    'named_link{bank.test else.test} named_link{me a@b.test}',
  ],
  ['[\u202egnp](https://a.b) [](https://a.b)', '[\u202egnp](link{https://a.b}) [](link{https://a.b})'],
  ['![a chart](https://a.b/c.png)', '!named_link{a chart a.b}'],
  ['a\n\n```c++\n  *b*\n\n> c\n```\nd', 'apre:c++{  *b*\n\n> c}d'],
  ['```cd /srv/logs\nls *error* | wc -l```', 'pre{cd /srv/logs\nls *error* | wc -l}'],
  ['see ```ls\n\tpwd``` there', 'see pre{ls\n\tpwd} there'],
  ['```py\nprint(1)```', 'pre:py{print(1)}'],
  ['```make```', 'pre{make}'],
  ['run ```a  *b*``` or `` `c` ``', 'run code{a  *b*} or code{`c`}'],
  ['```\nprint("```")\n```', 'pre{print("```")}'],
  ['> ```\n>  a\n> ```', 'blockquote{pre{ a}}'],
  ['1. a\n   ```\n   b\n   ```\n2. c', 'ol{li1.{apre{b}}li2.{c}}'],
  ['> a\n>\n> *b*\nc', 'blockquote{a\n\nem{b}}c'],
  ['- a\n* **b**\n7. c', 'ul{li{a}}ul{li{strong{b}}}ol{li7.{c}}'],
  ['3) a\n3) b\n   - c\nthanks', 'ol{li3){a}li3){bul{li{c}}}}thanks'],
  ['# Plan\nFirst\n\n---\n\n## then', 'heading1{Plan}Firsthr{}heading2{then}'],
  [
    'Costs:\n| a | b |\n|---|--:|\n| `x|y` | 1\\|2 |\nthanks',
    'Costs:table{thead{tr{th{a}thright{b}}}tbody{tr{td{code{x|y}}tdright{1|2}}}}thanks',
  ],
  ['a | b\n:-: | -', 'table{thead{tr{thcenter{a}th{b}}}}'],
])('%j is formatted', (typed, shown) => {
  expect(drawn(markdownOf(typed))).toBe(shown);
});

test('ordinary text stays as typed', () => {
  for (const text of [
    'snake_case __init__ _x_ _private __a__b',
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
    'a[0](x) [x]() ![x](y)',
    '[1]: see below',
    '#word #12',
    'Title\n---\nText\n===',
    '---\nkind: Pod\nports:\n  - 80\n  - 443\n---',
    '# Install it\nnpm i\n# apt update',
    '/*\n * a\n * b\n */',
    '>>> 2**8\n256',
    '- old\n+ new',
    '\n  \n*\n \n',
    'x**2 + y**2, int *a, *b, ~/a ~/b',
    '    ~~~~^^^~~\n~~~~~~',
    'grep "a\\.b\\|c" \\\n  --color',
    ' id | name\n----+-----\n  1 | Ann',
    '长*宽*高',
    '好的~~谢谢~~',
    '[x](javascript:alert(1)) [x](data:text/html,x) [x](//a.b)',
  ])
    expect(drawn(parseMarkdown(text))).toBe(text);
});

test('the app finds the same mentions as the node', () => {
  const file = new URL('../../../tests/service/mention_examples.json', import.meta.url);
  const examples = JSON.parse(readFileSync(file, 'utf8')) as { text: string; mentions: string[] }[];
  expect(examples.length).toBeGreaterThan(50);
  for (const { text, mentions } of examples) {
    expect(mentionsIn(parseMarkdown(text)), text).toEqual(mentions);
    expect(mentionsIn(markdownOf(text) ?? []), text).toEqual(mentions);
  }
});

test('plain text has the words without the signs', async () => {
  expect(await loadPlainText('**Urgent:** read [the plan](https://a.b)\n1. one\n2. `two`\n> so')).toBe(
    'Urgent: read the plan\n1. one\n2. two\nso',
  );
  expect(await loadPlainText('| a | b |\n|-|-|\n| 1 | 2 |')).toBe('a · b\n1 · 2');
});

test('a message is parsed once, and one with too many elements stays as typed', () => {
  expect(markdownOf('**a**')).toBe(markdownOf('**a**'));
  expect(markdownOf('- a\n'.repeat(4_000))).toEqual(['- a\n'.repeat(4_000)]);
});

// This test checks only the result. tools/measure_markdown.mjs measures how long these inputs take to parse.
test.each(Object.entries(kPathologicalTexts))('pathological input keeps its last word: %s', (_name, text) => {
  expect(textOf(markdownOf(`${text} end`) ?? [])).toContain('end');
});
