// Tests of typed and pasted text: line breaks from other programs, and the meaning of Enter.
import { expect, test } from 'vitest';
import { isTextInput, enterAction } from '../../src/ui/controls/keyboard';
import { withLineBreaks } from '../../src/ui/text/line_breaks';
import { endsRightToLeft } from '../../src/ui/text/text_direction';

test('the line breaks of other programs become newlines', () => {
  for (const lineBreak of ['\n', '\r', '\r\n', '\v', '\f', '\u0085', '\u2028', '\u2029'])
    expect(withLineBreaks(`a${lineBreak}b`), encodeURIComponent(lineBreak)).toBe('a\nb');
  expect(withLineBreaks('a\r\n\r\nb\n\rc')).toBe('a\n\nb\n\nc');
  expect(withLineBreaks('a\tb \u00a0\u200b\u{1f600}')).toBe('a\tb \u00a0\u200b\u{1f600}');
});

test("the last line's direction decides on which side the time is shown", () => {
  for (const text of [
    'שלום',
    'hello\nשלום',
    'שלום\n123',
    '"مرحبا"',
    '1. سلام hello',
    '\u200f123',
    '\u200fOK',
  ])
    expect(endsRightToLeft(text), text).toBe(true);
  for (const text of ['', 'hello', 'שלום\nhello', 'hello שלום', '123', '😀', '東京', '🇮🇱 שלום', '\u200eשלום'])
    expect(endsRightToLeft(text), text).toBe(false);
});

const enter = {
  isComposing: false,
  keyCode: 13,
  shiftKey: false,
  altKey: false,
  ctrlKey: false,
  metaKey: false,
};

test('Enter sends on a physical keyboard and adds a line on a touch screen, and Ctrl- or Cmd-Enter always sends', () => {
  expect([enterAction(enter, false), enterAction(enter, true)]).toEqual(['send', 'new_line']);
  for (const key of ['shiftKey', 'altKey'] as const)
    expect(enterAction({ ...enter, [key]: true }, false), key).toBe('new_line');
  for (const key of ['ctrlKey', 'metaKey'] as const)
    expect(enterAction({ ...enter, [key]: true }, true), key).toBe('send');
});

test('letters and pasting count as text input, and other keys do not', () => {
  const plain = { code: '', key: 'a', keyCode: 65, ctrlKey: false, metaKey: false, altKey: false };
  for (const more of [
    {},
    { key: 'é' },
    { key: '漢' },
    { key: 'Dead' },
    { key: 'Process', keyCode: 229 },
    { key: '@', ctrlKey: true, altKey: true },
    { key: 'v', ctrlKey: true },
    { key: 'V', metaKey: true },
    { key: 'м', code: 'KeyV', ctrlKey: true },
  ])
    expect(isTextInput({ ...plain, ...more }), JSON.stringify(more)).toBe(true);
  for (const more of [
    { key: ' ' },
    { key: 'Tab' },
    { key: 'Enter' },
    { key: 'c', ctrlKey: true },
    { key: 'ArrowUp' },
    { key: 'F5' },
  ])
    expect(isTextInput({ ...plain, ...more }), JSON.stringify(more)).toBe(false);
});

test("the Enter that confirms an input method's composition does not send, including in Safari", () => {
  for (const isTouch of [true, false]) {
    expect(enterAction({ ...enter, isComposing: true }, isTouch)).toBe('nothing');
    expect(enterAction({ ...enter, keyCode: 229 }, isTouch)).toBe('nothing');
    expect(enterAction({ ...enter, keyCode: 229, ctrlKey: true }, isTouch)).toBe('nothing');
  }
});
