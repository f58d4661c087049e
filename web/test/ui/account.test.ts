// Tests of input in the account forms, and of shortcuts on non-English keyboards.
import { expect, test } from 'vitest';
import { normalizeName, nameProblem, passwordProblem } from '../../src/ui/account/account_validation';
import { isLetter, isQuestionMark } from '../../src/ui/controls/keyboard';

test('a name is normalized from the forms that phone keyboards produce', () => {
  for (const typed of [
    'bob',
    'Bob ',
    ' bob',
    'BOB\u00a0',
    '\tbob\n',
    '\u200ebob\u200b',
    '\uff22\uff4f\uff42',
  ]) {
    expect(normalizeName(typed), JSON.stringify(typed)).toBe('bob');
    expect(nameProblem(typed), JSON.stringify(typed)).toBeNull();
  }
});

test("names and passwords are validated by the server's rules", () => {
  const names: [string, boolean][] = [
    ['', false],
    ['  ', false],
    ['a', true],
    ['A.b_c-9', true],
    ['x'.repeat(32), true],
    ['x'.repeat(33), false],
    ['a b', false],
    ['é', false],
    ['a/b', false],
    ['a\u0000', false],
    ['\u{1f600}', false],
  ];
  const passwords: [string, boolean][] = [
    ['', false],
    ['1234567', false],
    ['12345678', true],
    ['é'.repeat(4), true],
    ['x'.repeat(128), true],
    ['x'.repeat(129), false],
    ['漢'.repeat(43), false],
  ];
  for (const [name, good] of names) expect(nameProblem(name) === null, name).toBe(good);
  for (const [password, good] of passwords) expect(passwordProblem(password) === null, password).toBe(good);
  expect(nameProblem('Jörg  Weiß')).toContain('“jorg.weiss”');
  expect(nameProblem('李伟')).toMatch(/“李”.*a–z/u);
  expect(nameProblem('x'.repeat(33))).toContain('32');
  expect(nameProblem('ab\u{1f600}')).toContain('\u{1f600}');
  expect(passwordProblem('short')).toContain('8');
});

test("a shortcut matches the Latin letter if the layout has one, and otherwise the key's position", () => {
  const pressed: [string, string, string, boolean][] = [
    ['English', 'k', 'KeyK', true],
    ['English, caps lock', 'K', 'KeyK', true],
    ['Russian', 'л', 'KeyK', true],
    ['Greek', 'κ', 'KeyK', true],
    ['Hebrew', 'ל', 'KeyK', true],
    ['an input method', 'Process', 'KeyK', true],
    ['Dvorak', 'k', 'KeyV', true],
    ['Dvorak, where K is on QWERTY', 't', 'KeyK', false],
    ['Russian, another key', 'а', 'KeyF', false],
    ['Turkish F', 'm', 'KeyK', false],
  ];
  for (const [layout, key, code, is] of pressed) expect(isLetter({ key, code }, 'k'), layout).toBe(is);
  expect(['?', '؟', '？', '/'].map((key) => isQuestionMark({ key, code: 'Slash' }))).toEqual([
    true,
    true,
    true,
    false,
  ]);
});
