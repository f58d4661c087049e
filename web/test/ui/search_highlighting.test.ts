// Tests of highlighted search terms, and of room URLs.
import { readFileSync } from 'node:fs';

import { expect, test } from 'vitest';

import { fragmentOf, parseRoute } from '../../src/ui/state/routes';
import { splitAtMatches } from '../../src/ui/text/search_highlighting';
import { searchWords } from '../../src/ui/text/search_words';

test('the forms of a word that the node finds are highlighted, unless the word is quoted', () => {
  const examples = readFileSync(new URL('../../../tests/chat/search_forms.tsv', import.meta.url), 'utf8')
    .split('\n')
    .filter((line) => line.includes('\t'));
  expect(examples.length).toBeGreaterThan(10);
  for (const [query = '', found = ''] of examples.map((line) => line.split('\t')))
    expect(splitAtMatches(found, query).filter((_, at) => at % 2)).toEqual(found.split(' '));
  expect(splitAtMatches('releases', '"release"')).toEqual(['releases']);
  expect(splitAtMatches('say hi', 'in:"say \\"hi\\" now" from:"«a» hi"')).toEqual(['say hi']);
});

test('search terms are highlighted regardless of accents, filters are not, and a long text is shortened', () => {
  expect(splitAtMatches('Café cafes: ann plans a room', 'CAFE plan* from:ann in:"a room"').join('|')).toBe(
    '|Café| |cafes|: ann |plans| a room',
  );
  expect(splitAtMatches('去北京', '京')).toEqual(['去北', '京', '']);
  expect(splitAtMatches(`${'hay '.repeat(500)}needle`, 'needle')).toEqual([
    `…${'hay '.repeat(20)}`,
    'needle',
    '',
  ]);
});

test('the app splits a text into the same words as the node', () => {
  const examples = readFileSync(new URL('../../../tests/chat/search_words.tsv', import.meta.url), 'utf8')
    .split('\n')
    .filter((line) => line.includes('\t'));
  expect(examples.length).toBeGreaterThan(10);
  for (const [text = '', words] of examples.map((line) => line.split('\t')))
    expect(
      searchWords(text)
        .map(({ word }) => word)
        .join(' '),
    ).toBe(words);
});

test.each([
  ['Parley™ rocks', 'parley', '|Parley|™ rocks'],
  ['یک کتاب', 'كتاب', 'یک |کتاب|'],
  ['غرفة ١٢٣', '123', 'غرفة |١٢٣|'],
  ['나의 회의는', '회의', '나의 |회의|는'],
  ['バスとハス', 'ハ', 'バスと|ハ|ス'],
  ['C, C# and C++', 'c++', 'C, C# and |C++|'],
  ['next to next year', '"next year" year', 'next to |next year|'],
])('in %s, the query %s highlights what the node matched', (text, query, marked) => {
  expect(splitAtMatches(text, query).join('|')).toBe(marked);
});

test("a room's URL can hold any room name", () => {
  for (const peer of ['#cluster', '#a/b #100%', '#צוות']) {
    for (const place of [
      { peer, cluster: false },
      { peer, conversationId: 7n, cluster: true },
    ])
      expect(parseRoute(fragmentOf(place))).toEqual(place);
  }
});
