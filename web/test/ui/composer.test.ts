// Tests of the composer's logic: completion, code, shortcodes, pasted tables and warnings about mentions.
import { expect, test } from 'vitest';
import type { People, Profile } from '../../src/model/contract/team';
import { markdownTableOf } from '../../src/ui/composer/pasted_table';
import { findUnreachedMentions } from '../../src/ui/composer/unreached_mentions';
import * as catalog from '../../src/ui/emoji/emoji_catalog';
import { replaceShortcodes } from '../../src/ui/emoji/shortcodes';
import { findCodeBlocks } from '../../src/ui/text/code_ranges';
import { typingText } from '../../src/ui/text/labels';
import { typedWord } from '../../src/ui/text/typed_word';

test('the word at the cursor is completed, except in addresses, times and code', () => {
  const completed = (text: string): string | undefined => {
    const word = typedWord(text);
    return word && word.sign + word.typed;
  };
  const texts = ['hi @', '(@jö', '@ann/@b', 'in #gen', 'so :ta', ':+1', '/', '/dep'];
  expect(texts.map(completed)).toEqual(['@', '@jö', '@b', '#gen', ':ta', ':+1', '/', '/dep']);
  for (const text of [
    'a@b',
    '@ann ',
    'a/@b',
    'C#',
    '10:30',
    'a::bc',
    ':D',
    '`@b',
    '```\n#inc',
    'a /b',
    'a\n/b',
    '/usr/bin',
    '/deploy ',
  ])
    expect(completed(text), text).toBeUndefined();
});

test('a code block is open until its closing backticks', () => {
  for (const text of ['```', '```js\na', 'see ```a', '```\na\n```\n```'])
    expect(findCodeBlocks(text).isOpen, text).toBe(true);
  for (const text of ['', '`a', '```a```', '```\na```', '```\na\n```', 'type ``` first', '~~~'])
    expect(findCodeBlocks(text).isOpen, text).toBe(false);
});

test('shortcodes become emoji in the chosen skin tone, except in code and identifiers', () => {
  expect(replaceShortcodes(':tada: (:+1::wave:) :thumbsup:', catalog, 0)).toBe('🎉 (👍👋) 👍');
  expect(replaceShortcodes(':+1: :heart:', catalog, 3)).toBe('👍🏽 ❤️');
  for (const text of [':nonsense:', '`:x:`', '```\n:x:\n```', 'a:x:b', '1:100:2', 'std::x::y', 'a/:x:'])
    expect(replaceShortcodes(text, catalog, 0)).toBe(text);
});

test('emoji are found by name, shortcode and keyword', () => {
  const first = (query: string): string | undefined => catalog.searchEmojis(query)[0]?.text;
  expect(['owl', 'Thumbs up', ':joy:', 'crying cat', '-1', 'qqq', ' '].map(first)).toEqual([
    ...['🦉', '👍', '😂', '😿', '👎'],
    ...[undefined, undefined],
  ]);
  expect(catalog.emojis.length).toBeGreaterThan(1_800);
});

test('spreadsheet cells become a table, and code with tabs does not', () => {
  expect(markdownTableOf('\tQ1\r\n"a\n""b"""\t1|2\r\n', true)).toBe(
    '|  | Q1 |\n| --- | --- |\n| a "b" | 1\\|2 |',
  );
  expect(markdownTableOf('a\tb\tc\n1\t\t5"', false)).toBe(
    '| a | b | c |\n| --- | --- | --- |\n| 1 |  | 5" |',
  );
  for (const text of ['a\tb\tc', '4K\ta\n8K\tb', '\t\ta()\n\t\tb()', 'a\tb\tc\nd', 'a\nb'])
    expect(markdownTableOf(text, false), text).toBeUndefined();
});

test('mentions of outsiders, unknown names and @all without the right are reported', async () => {
  const cat = { name: 'cat', id: 3n, gone: false } as Profile;
  const people: Pick<People, 'find'> = {
    find: (name) =>
      Promise.resolve(
        name === 'cat'
          ? { ok: true, value: cat }
          : {
              ok: false,
              unknown: false,
              message: '',
              reason: name === 'far' ? 'UNAVAILABLE' : 'ACCOUNT_NOT_FOUND',
            },
      ),
  };
  const typed = ['bob.', 'cat.', 'cat', 'kat.', 'far', 'all', 'here'];
  expect(await findUnreachedMentions(typed, { owner: false }, ['bob'], people)).toEqual({
    outsiders: [cat],
    unknownNames: ['kat'],
    isAllRefused: true,
    isOverLimit: false,
  });
  for (const room of [{ owner: true }, { owner: false, group: true }, undefined])
    expect((await findUnreachedMentions(['all'], room, [], people)).isAllRefused).toBe(false);
});

test('the typing notice names up to two people', () => {
  expect([[], ['Ann'], ['Ann', 'Bob'], ['Ann', 'Bob', 'Cat']].map(typingText)).toEqual([
    '',
    'Ann is typing…',
    'Ann and Bob are typing…',
    'Several people are typing…',
  ]);
});
