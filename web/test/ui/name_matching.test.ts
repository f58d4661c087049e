import { expect, test } from 'vitest';
import { selectedIndex, matchingRows, patternTest, roomPatternTest } from '../../src/ui/text/name_matching';
import { row } from './conversation_row';

test('a pattern matches by substring or glob, and is never treated as a regular expression', () => {
  const rows = [row('bob'), row('abob'), row('bobby.tables', 2), row('carol')];
  expect(matchingRows(rows, 'bob').map((found) => found.peer)).toEqual(['bob', 'bobby.tables', 'abob']);
  expect(matchingRows(rows, '')).toEqual(rows); // The rows keep their order.
  expect(matchingRows(rows, 'Bobby T').map((found) => found.peer)).toEqual(['bobby.tables']);
  expect(matchingRows(rows, 'b*b').map((found) => found.peer)).toEqual(['bob']);
  expect(['li-w*', 'li-[a-w]*', 'li.w*'].map((pattern) => patternTest(pattern)('li-wei'))).toEqual([
    true,
    true,
    false,
  ]);
  expect(
    ['a?c', 'a[bx]c', 'a[!x]c', 'a.c', '(z', 'a[z-a]c', '[', '*'].map((pattern) =>
      patternTest(pattern)('abc'),
    ),
  ).toEqual([true, true, true, false, false, false, false, true]);
});

test("a glob ignores case, and matches a room's name with or without the #", () => {
  const rows = [row('Anna Berg'), row('#general', 2)];
  const found = ['anna b*', 'GEN*', '#gen*'].map((pattern) => matchingRows(rows, pattern));
  expect(found).toEqual([[rows[0]], [rows[1]], [rows[1]]]);
  const matched = ['gen*', '#gen*', '#x*'].map((pattern) => roomPatternTest(pattern)('general'));
  expect(matched).toEqual([true, true, false]);
});

test('Enter opens the manual selection, else an exact match, else the first choice once the search has settled', () => {
  const choice = (name: string, gone = false) => ({ key: `${name}${String(gone)}`, peer: { name }, gone });
  const choices = [choice('bobby'), choice('bob', true), choice('bob')];
  expect([
    selectedIndex(choices, 'bob', null, false),
    selectedIndex(choices, '@bob', null, true),
    selectedIndex(choices, 'bob', 'bobbyfalse', true),
  ]).toEqual([2, 2, 0]);
  expect([
    selectedIndex(choices, 'bo', null, false),
    selectedIndex(choices, 'bo', null, true),
    selectedIndex([], 'bo', null, true),
  ]).toEqual([-1, 0, -1]);
  // The item that the user has selected stays selected, even if an inserted item moves it to another index.
  expect(selectedIndex([choice('carl'), ...choices], 'bo', 'bobbyfalse', true)).toBe(1);
});
