// Interprets key presses for keyboards of any writing system. If a key produces a Latin letter, that letter
// selects the shortcut, wherever the layout puts the key (Dvorak, AZERTY). If a key produces no Latin letter
// (Russian, Greek, Hebrew, an input method), it counts as the letter at the same position on a US keyboard.

export interface KeyPress {
  readonly key: string;
  readonly code: string;
}

const kLatinLetter = /^\p{Script=Latin}$/u;

export function isLetter({ key, code }: KeyPress, letter: string): boolean {
  return kLatinLetter.test(key) ? key.toLowerCase() === letter : code === `Key${letter.toUpperCase()}`;
}

// Matches by character, because the key's position varies between layouts and some scripts have their own
// question mark.
export function isQuestionMark({ key }: KeyPress): boolean {
  return ['?', '؟', '？', '՞'].includes(key);
}

// Whether the key press types a character other than a space, or pastes text. Ctrl with Alt counts as typing
// and not as a shortcut, because browsers report the AltGr key that way.
export function isTextInput({
  key,
  code,
  keyCode,
  ctrlKey,
  metaKey,
  altKey,
}: KeyPress & {
  readonly keyCode: number;
  readonly ctrlKey: boolean;
  readonly metaKey: boolean;
  readonly altKey: boolean;
}): boolean {
  if ((ctrlKey || metaKey) && !altKey) return isLetter({ key, code }, 'v');
  return key !== ' ' && (Array.from(key).length === 1 || key === 'Dead' || keyCode === kInputMethodKeyCode);
}

// The label of the shortcut modifier on this platform's keyboard.
export const kCommandKey =
  typeof navigator !== 'undefined' && /Mac|iPhone|iPad/u.test(navigator.userAgent) ? '⌘' : 'Ctrl';

// The key code of a key press that an input method consumes. Safari delivers the Enter that confirms a
// composition with `isComposing` already false, so only this code distinguishes it from an ordinary Enter.
const kInputMethodKeyCode = 229;

export function isComposingInput({
  isComposing,
  keyCode,
}: {
  readonly isComposing: boolean;
  readonly keyCode: number;
}): boolean {
  return isComposing || keyCode === kInputMethodKeyCode;
}

export type EnterAction = 'send' | 'new_line' | 'nothing';

// An on-screen keyboard has no Shift-Enter, so if `isTouch` is true, Enter inserts a line break and the user
// sends with the Send button. Ctrl-Enter and Cmd-Enter send on every device. The composer also sets `isTouch`
// inside an unclosed code block, where Enter must not send either. The composer detects a touch device with
// the media query `(pointer: coarse)`, because phones report the media features `any-pointer` and `any-hover`
// unreliably.
export function enterAction(
  event: {
    readonly isComposing: boolean;
    readonly keyCode: number;
    readonly shiftKey: boolean;
    readonly altKey: boolean;
    readonly ctrlKey: boolean;
    readonly metaKey: boolean;
  },
  isTouch: boolean,
): EnterAction {
  if (isComposingInput(event)) return 'nothing';
  if (event.ctrlKey || event.metaKey) return 'send';
  // Alt-Enter inserts a line break, as in Excel and as Option-Enter does on a Mac.
  return event.shiftKey || event.altKey || isTouch ? 'new_line' : 'send';
}
