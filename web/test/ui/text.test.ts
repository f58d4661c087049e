import { expect, test } from 'vitest';
import { linkTo, splitAtLinks } from '../../src/ui/text/links';
import { textOf } from '../../src/ui/text/markdown_tree';
import { bodySize, kBodyLimitBytes, sizeBytes } from '../../src/ui/text/text_limits';

const links = (text: string): string[] =>
  splitAtLinks(text).flatMap((piece) => (typeof piece === 'string' ? [] : textOf([piece])));

test('http, https and mailto become links, everything else stays text', () => {
  expect(links('see https://example.org/a?b=c#d and http://x.test, or mailto:ada@example.org.')).toEqual([
    'https://example.org/a?b=c#d',
    'http://x.test',
    'mailto:ada@example.org',
  ]);
  for (const text of [
    'javascript:alert(1)',
    'JAVASCRIPT://x%0aalert(1)',
    'data:text/html,<b>x</b>',
    'file:///etc/passwd',
    'vbscript:x',
    'www.',
    'www. x',
    'https://',
    'http:// x',
    'mailto:nobody',
  ]) {
    expect(links(text), text).toEqual([]);
  }
  expect(linkTo('javascript:alert(1)//http://x', false, [])).toBeUndefined();
});

test('no piece of a text is lost or changed', () => {
  for (const text of [
    '',
    'a',
    ' https://a.b ',
    'x(https://a.b/(c))y',
    '<a href="https://a.b">z</a>',
    'https://a.b\u202ehttps://c.d',
    '“https://a.b”',
    'https://a.b,https://c.d',
    '\nhttp://a.b\n\n',
  ]) {
    expect(textOf(splitAtLinks(text)), text).toBe(text);
  }
});

test('punctuation after a link belongs to the sentence', () => {
  expect(links('(https://a.b/c)')).toEqual(['https://a.b/c']);
  expect(links('https://en.wikipedia.org/wiki/Raft_(algorithm).')).toEqual([
    'https://en.wikipedia.org/wiki/Raft_(algorithm)',
  ]);
  expect(links('Is it https://a.b/c?!')).toEqual(['https://a.b/c']);
  for (const text of [
    '“https://a.b/c”',
    '„https://a.b/c“',
    '«https://a.b/c»',
    '见https://a.b/c，谢谢',
    'https://a.b/c。',
    'https://a.b/c،',
    'https://a.b/c…',
  ])
    expect(links(text), text).toEqual(['https://a.b/c']);
  expect(splitAtLinks('see www.sbb.ch.')[1]).toMatchObject({
    children: ['www.sbb.ch'],
    href: 'https://www.sbb.ch/',
  });
});

test('a link includes every character that belongs to its address', () => {
  for (const url of [
    "https://a.b/wiki/Murphy's_law",
    'https://a.b/wiki/L’Aquila',
    'https://a.b/d/1kQ7-x9Tb_',
    'https://a.b/d/__init__.py#x-',
    'https://a.b/compare/v1...v2?q[]=a|b&c=',
    'https://a.b/wiki/東京',
    'https://a.b/wiki/Bose–Einstein_condensate',
    `https://a.b/?q={${'x'.repeat(1_500)}}&r='%20${'x'.repeat(150)}'&s=1`,
    `https://a.b/${'x'.repeat(16_000)}`,
    'https://ada:secret@a.b/c',
    `https://ada:${'x'.repeat(100)}@a.b/c`,
    'https://a.b?to=ada@example.org&c=1',
    'https://a.b#ada@example.org&c=1',
    `https://${'a.'.repeat(30)}test/c`,
    `mailto:${'x'.repeat(64)}@example.org`,
    'http://[::1]:8080/a',
    'http://build_7.corp:8080/a',
    'http://localhost:8080/#/message/12',
    'mailto:ada@example.org?subject=Hi',
  ])
    for (const text of [url, `See ${url}.`, `(${url})`, `"${url}"`]) expect(links(text), text).toEqual([url]);
  expect(links("'https://a.b/c'")).toEqual(['https://a.b/c']);
});

test('markup and directional controls end a link, and look-alike hosts are shown in ASCII', () => {
  expect(links('https://a.b/<script>')).toEqual(['https://a.b/']);
  expect(links('https://a.b/\u202etxt')).toEqual(['https://a.b/']);
  const piece = splitAtLinks('https://\u0435xample.org')[1]!;
  expect(typeof piece !== 'string' && piece.host.startsWith('xn--')).toBe(true);
});

test('sizes are UTF-8 bytes', () => {
  expect([sizeBytes('abc'), sizeBytes('é'), sizeBytes('漢'), sizeBytes('\u{1f600}')]).toEqual([3, 2, 3, 4]);
  expect(bodySize('x'.repeat(kBodyLimitBytes))).toEqual({ kind: 'near', leftCharacters: 0 });
  expect(bodySize('x'.repeat(kBodyLimitBytes - 7))).toEqual({ kind: 'near', leftCharacters: 7 });
  expect(bodySize('é'.repeat(kBodyLimitBytes / 2 - 7))).toEqual({ kind: 'near', leftCharacters: 7 });
  expect(bodySize('x'.repeat(kBodyLimitBytes + 1))).toEqual({ kind: 'over', overCharacters: 1 });
  expect(bodySize('\u{1f600}'.repeat(kBodyLimitBytes / 4 + 2))).toEqual({ kind: 'over', overCharacters: 2 });
  expect(bodySize('漢'.repeat(5_462))).toEqual({ kind: 'over', overCharacters: 1 });
  expect(bodySize('漢'.repeat(5_461)).kind).toBe('near');
  expect(bodySize('x'.repeat(14_000)).kind).toBe('fits');
});
