// The composer's state, and its handlers for typing, pasting and sending.
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { enterAction, isComposingInput } from '../controls/keyboard';
import { emojiCatalog, mayHaveShortcode, replaceShortcodes } from '../emoji/shortcodes';
import type { MessageListProps } from '../messages/message_list';
import { allowedActions } from '../messages/message_permissions';
import { exactNow } from '../state/clock';
import { useAction } from '../state/query_hooks';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { isBlank } from '../text/blank_text';
import { endsInCode, findCodeBlocks } from '../text/code_ranges';
import { withLineBreaks } from '../text/line_breaks';
import { bodySize } from '../text/text_limits';
import { useAutocomplete } from './autocomplete';
import { markdownTableOf } from './pasted_table';
import { replaceRange, replaceSelection } from './text_editing';

export interface ComposerProps extends Pick<MessageListProps, 'timeline' | 'room' | 'actions' | 'rules'> {
  readonly inThread?: boolean;
}

type BoxEvent<Base> = Base & { readonly currentTarget: HTMLTextAreaElement };

const kLongestWaitForEmojis_ms = 1_500;

export const isTouch = (): boolean => matchMedia('(pointer: coarse)').matches;

const beforeCursor = (box: HTMLTextAreaElement): string => box.value.slice(0, box.selectionStart);

function typedText(box: HTMLTextAreaElement): string {
  const text = withLineBreaks(box.value);
  if (text !== box.value) {
    // Setting `value` moves the cursor, so restore the selection. Its offsets are still valid: a textarea's value
    // never contains CR LF, so each replacement swaps one character for another.
    const { selectionStart, selectionEnd } = box;
    box.value = text;
    box.setSelectionRange(selectionStart, selectionEnd);
  }
  return text;
}

// Grows the textarea with its text.
function fitToText(box: HTMLTextAreaElement | null): void {
  if (!box?.form) return;
  // Leave an empty textarea at its minimum height. Measuring it would force a layout at every change of room.
  if (box.value === '') {
    box.style.height = '';
    return;
  }
  // The textarea's height must be reset first, or scrollHeight would never shrink. Hold the form at its
  // current height meanwhile, or the message list would scroll.
  box.form.style.height = `${String(box.form.getBoundingClientRect().height)}px`;
  box.style.height = 'auto';
  box.style.height = `${String(box.scrollHeight)}px`;
  box.form.style.height = '';
}

// Returns the ref for the textarea, and manages the textarea's height and focus. `target` identifies the message that
// is being edited or replied to. Choosing a new target focuses the textarea.
function useTextarea(text: string, target: unknown, inThread: boolean) {
  const input = useRef<HTMLTextAreaElement>(null);
  const focusRequest = useView().composerFocus.value;
  const firstTarget = useRef(target);
  useLayoutEffect(() => fitToText(input.current), [text]);
  // Do not take the focus on a phone, where the keyboard would cover half of the conversation.
  useEffect(() => {
    if (matchMedia('(hover: hover)').matches) input.current?.focus();
  }, [inThread ? 0 : focusRequest]);
  useLayoutEffect(() => {
    if (target && target !== firstTarget.current) input.current?.focus();
    firstTarget.current = undefined;
  }, [target]);
  return input;
}

// Replacing shortcodes needs the emoji catalog. If a message may contain shortcodes, `sendSoon` therefore
// waits for the catalog's download before sending, for at most kLongestWaitForEmojis_ms. `flush` sends a
// waiting message at once. The composer calls it when the user presses another key, so that the new text
// cannot become part of the waiting message.
function useWaitForEmojis() {
  const waiting = useRef<() => void>(undefined);
  const flush = (): void => {
    const send = waiting.current;
    waiting.current = undefined;
    send?.();
  };
  const sendSoon = (text: string, send: () => void): void => {
    if (waiting.current || emojiCatalog.peek() || !mayHaveShortcode(text)) {
      waiting.current = undefined;
      send();
      return;
    }
    waiting.current = send;
    const timeout = new Promise((resolve) => setTimeout(resolve, kLongestWaitForEmojis_ms));
    void Promise.race([emojiCatalog.load(), timeout]).then(() => {
      if (waiting.current === send) flush();
    });
  };
  return { sendSoon, flush };
}

export function useComposer({ timeline, room, inThread = false }: ComposerProps) {
  const { messages } = useTeam();
  const { skinTone } = useView().app.settings;
  const editing = timeline.editing.value;
  const replyTarget = editing ? null : timeline.replyTarget.value;
  const text = editing?.text ?? timeline.draft.value;
  const input = useTextarea(text, editing?.messageId ?? replyTarget, inThread);
  // An edit runs no slash command, so none are suggested for it.
  const autocomplete = useAutocomplete(
    room,
    editing ? undefined : timeline.conversationId.value,
    text,
    input,
  );
  const saving = useAction();
  const savedId = useRef<bigint>(undefined); // The id of the edited message that `saving.problem` refers to.
  const [lastSent, setLastSent] = useState('');
  const { sendSoon, flush } = useWaitForEmojis();
  const isTooLong = bodySize(text).kind === 'over';
  const tray = editing ? undefined : timeline.tray;
  const empty = isBlank(text) && !tray?.items.value.some(({ isSubmitting }) => !isSubmitting);
  const withEmojis = (typed: string): string => {
    const catalog = emojiCatalog.peek();
    return catalog ? replaceShortcodes(typed, catalog, skinTone.peek()) : typed;
  };
  const setText = (typed: string): void => {
    if (editing) timeline.editing.value = { ...editing, text: typed };
    else timeline.draft.value = typed;
    if (!editing && typed !== '') timeline.reportTyping();
    setLastSent('');
  };
  const endTask = (): void => {
    if (!editing) timeline.replyTarget.value = null;
    else if (timeline.editing.peek()?.messageId === editing.messageId) timeline.editing.value = null;
    input.current?.focus();
  };
  const sendDraft = (): void => {
    const draft = timeline.draft.peek();
    // Shortcodes are normally replaced as they are typed. Replace any remaining ones now, but only if the
    // draft is a single line. A draft of several lines may be pasted program output, which must be sent
    // unchanged.
    const body = draft.includes('\n') ? draft : withEmojis(draft);
    timeline.send(isBlank(body) ? '' : withLineBreaks(body), replyTarget ?? undefined);
    setLastSent(draft);
    input.current?.focus();
  };
  const send = (): void => {
    if (empty || isTooLong) return;
    savedId.current = editing?.messageId;
    // If the user has typed more while the edit was being saved, the edit stays open with the newer text.
    const onSaved = (): void => {
      if (timeline.editing.peek()?.text === text) endTask();
    };
    if (editing) saving.run(() => messages.edit(editing.messageId, text), onSaved);
    else sendSoon(text, sendDraft);
  };
  const editProblem = editing && savedId.current === editing.messageId ? saving.problem : undefined;
  const state = { editing, replyTarget, text, lastSent, isTooLong, tray, empty, editProblem };
  return { ...state, input, autocomplete, withEmojis, setText, endTask, send, flush };
}

export type ComposerState = ReturnType<typeof useComposer>;

export function inputHandlerFor({ setText, autocomplete, withEmojis }: ComposerState) {
  return ({ currentTarget: box, data }: BoxEvent<InputEvent>): void => {
    setText(typedText(box));
    autocomplete.typedAt(box.selectionEnd);
    if (data !== ':') return;
    // Replace the shortcode after a timeout, because the browser refuses to edit the text during an input
    // event.
    setTimeout(() => {
      const before = beforeCursor(box);
      const word = /\S{0,100}:$/u.exec(before.slice(-100))?.[0] ?? '';
      const replaced = endsInCode(before) ? word : withEmojis(word);
      if (replaced !== word) replaceRange(box, replaced, before.length - word.length, before.length);
    });
  };
}

export function keyHandlerFor({ timeline, actions, rules }: ComposerProps, composer: ComposerState) {
  const { editing, replyTarget, text, autocomplete, endTask, send } = composer;
  const hasTask = editing !== null || replyTarget !== null;
  const handleTaskKey = ({ key, altKey }: KeyboardEvent): boolean => {
    const last =
      key === 'ArrowUp' && !altKey && text === '' && !hasTask
        ? timeline.messages.peek().findLast(({ mine }) => mine)
        : undefined;
    if (last && allowedActions(last, rules, exactNow()).edit) actions.edit(last);
    else if (key === 'Escape' && hasTask) endTask();
    else return false;
    return true;
  };
  return (event: BoxEvent<KeyboardEvent>): void => {
    const box = event.currentTarget;
    const isEnter = event.key === 'Enter';
    if (!isEnter) composer.flush();
    const action = isEnter
      ? enterAction(event, isTouch() || findCodeBlocks(beforeCursor(box)).isOpen)
      : 'nothing';
    if (!isComposingInput(event) && (autocomplete.handleKey(event) || handleTaskKey(event))) {
      event.preventDefault();
      event.stopPropagation();
    } else if (action === 'send') {
      event.preventDefault();
      send();
    } else if (action === 'new_line' && event.altKey) {
      // Not all browsers insert a line break for Alt-Enter.
      event.preventDefault();
      replaceSelection(box, '\n');
    }
  };
}

// Converts pasted spreadsheet cells to a Markdown table. It inserts the original text first and then replaces
// it, so that Undo restores the original.
export function pasteAsTable(event: BoxEvent<ClipboardEvent>): void {
  const { currentTarget: box, clipboardData } = event;
  const before = beforeCursor(box);
  const pasted = clipboardData?.getData('text/plain') ?? '';
  const table = markdownTableOf(pasted, /<table/iu.test(clipboardData?.getData('text/html') ?? ''));
  if (table === undefined || endsInCode(before)) return;
  event.preventDefault();
  replaceSelection(box, pasted);
  replaceRange(box, `${/[^\n]$/u.test(before) ? '\n' : ''}${table}\n`, before.length, box.selectionEnd);
}
