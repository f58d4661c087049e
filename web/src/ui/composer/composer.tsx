// The composer, in which the user writes a message. The model owns the draft, so it survives this view, a
// reload and a failover.
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { IconButton, ErrorNotice } from '../controls/form_controls';
import { CloseIcon, EditIcon, ReadIcon, ReplyIcon, SendIcon } from '../controls/icons';
import { isComposingInput, enterAction } from '../controls/keyboard';
import { AttachButtons, StagedFiles } from '../files/attachment_tray';
import type { ComposerTask } from '../messages/message_actions';
import type { MessageListProps } from '../messages/message_list';
import { allowedActions } from '../messages/message_permissions';
import { Quote } from '../messages/quote';
import { exactNow } from '../state/clock';
import { useAction } from '../state/query_hooks';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { isBlank } from '../text/blank_text';
import { plural } from '../text/labels';
import { withLineBreaks } from '../text/line_breaks';
import { bodySize } from '../text/text_limits';
import { useMentionAutocomplete } from './mention_autocomplete';

const kProblemDelay_ms = 1_000;

const isTouch = (): boolean => matchMedia('(pointer: coarse)').matches;

function LengthNote({ draft }: { readonly draft: string }) {
  const size = bodySize(draft);
  if (size.kind === 'fits') return null;
  return size.kind === 'over' ? (
    <span class="composer-note-over">
      Too long by {plural(size.overCharacters, 'character', 'characters')}. Split it into shorter messages.
    </span>
  ) : (
    <span>{plural(size.leftCharacters, 'character', 'characters')} left</span>
  );
}

// A message that is sent at once needs no warning, so a problem appears only after it has lasted.
function StorageProblem({ text }: { readonly text: string | null }) {
  const [shown, setShown] = useState<string>();
  useEffect(() => {
    const timer = setTimeout(() => setShown(text ?? undefined), text === null ? 0 : kProblemDelay_ms);
    return () => {
      clearTimeout(timer);
    };
  }, [text]);
  return <ErrorNotice text={shown} />;
}

function TaskBanner({ task, cancel }: { readonly task: ComposerTask; readonly cancel: () => void }) {
  return (
    <div class="task">
      {task.edited ? <EditIcon /> : <ReplyIcon />}
      <div class="quote" id="composer-task">
        {task.edited ? (
          <b>Editing your message</b>
        ) : (
          <>
            <span class="vh">Replying to </span>
            <Quote of={task.message} />
          </>
        )}
      </div>
      <IconButton label="Cancel" click={cancel}>
        <CloseIcon />
      </IconButton>
    </div>
  );
}

function typedText(box: HTMLTextAreaElement): string {
  const text = withLineBreaks(box.value);
  if (text !== box.value) {
    // Replacing a line break does not change the text's length, so the cursor can stay in place.
    const { selectionStart, selectionEnd } = box;
    box.value = text;
    box.setSelectionRange(selectionStart, selectionEnd);
  }
  return text;
}

function useTextarea(draft: string, task: ComposerTask | null) {
  const input = useRef<HTMLTextAreaElement>(null);
  const focusRequest = useView().composerFocus.value;
  // Grow the textarea with its text. Its height must be reset first, or scrollHeight would never shrink.
  useLayoutEffect(() => {
    const box = input.current;
    if (!box?.form) return;
    // Fix the form's height during the measurement, or the message list would scroll.
    box.form.style.height = `${String(box.form.getBoundingClientRect().height)}px`;
    box.style.height = 'auto';
    box.style.height = `${String(box.scrollHeight)}px`;
    box.form.style.height = '';
  }, [draft]);
  // Do not take the focus on a phone, where the keyboard would cover half of the conversation.
  useEffect(() => {
    if (matchMedia('(hover: hover)').matches) input.current?.focus();
  }, [focusRequest]);
  useLayoutEffect(() => {
    if (task) input.current?.focus();
  }, [task]);
  return input;
}

// The composer's state, and the actions that send a message or end a reply or edit.
function useComposer({ timeline, room, actions }: MessageListProps) {
  const { messages } = useTeam();
  const task = actions.task.value;
  const text = task?.edited ?? timeline.draft;
  const draft = text.value;
  const input = useTextarea(draft, task);
  // An edit cannot add mentions.
  const autocomplete = useMentionAutocomplete(task?.edited ? undefined : room, text, input);
  const saving = useAction();
  const saved = useRef<ComposerTask | null>(null); // The edit that `saving.problem` refers to.
  const isTooLong = bodySize(draft).kind === 'over';
  const tray = task?.edited ? undefined : timeline.tray;
  const empty = isBlank(draft) && !tray?.items.value.some(({ isSubmitting }) => !isSubmitting);
  const endTask = (): void => {
    if (actions.task.peek() === task) actions.task.value = null;
    input.current?.focus();
  };
  const send = (): void => {
    if (empty || isTooLong) return;
    if (task?.edited) {
      saved.current = task;
      saving.run(() => messages.edit(task.message.messageId, draft), endTask);
      return;
    }
    timeline.send(isBlank(draft) ? '' : withLineBreaks(draft), task?.message);
    endTask();
  };
  const editProblem = task && saved.current === task ? saving.problem : undefined;
  return { task, text, input, autocomplete, isTooLong, tray, empty, editProblem, endTask, send };
}

function keyHandlerFor(
  { timeline, actions, rules }: MessageListProps,
  { task, text, autocomplete, endTask, send }: ReturnType<typeof useComposer>,
) {
  const draft = text.value;
  const handleTaskKey = ({ key, altKey }: KeyboardEvent): boolean => {
    const last =
      key === 'ArrowUp' && !altKey && draft === '' && !task
        ? timeline.messages.peek().findLast(({ mine }) => mine)
        : undefined;
    if (last && allowedActions(last, rules, exactNow()).edit) actions.edit(last);
    else if (key === 'Escape' && task) endTask();
    else return false;
    return true;
  };
  return (event: KeyboardEvent & { readonly currentTarget: HTMLTextAreaElement }): void => {
    const action = event.key === 'Enter' ? enterAction(event, isTouch()) : 'nothing';
    const box = event.currentTarget;
    if (!isComposingInput(event) && (autocomplete.handleKey(event) || handleTaskKey(event))) {
      event.preventDefault();
      event.stopPropagation();
    } else if (action === 'send') {
      event.preventDefault();
      send();
    } else if (action === 'new_line' && event.altKey) {
      // Not all browsers insert a line break for Alt-Enter.
      event.preventDefault();
      box.setRangeText('\n', box.selectionStart, box.selectionEnd, 'end');
      text.value = box.value;
    }
  };
}

function SendButton({ isEdit, disabled }: { readonly isEdit: boolean; readonly disabled: boolean }) {
  const verb = isEdit ? 'Save' : 'Send';
  return (
    <button
      type="submit"
      class="send"
      aria-label={verb}
      data-tip={isTouch() ? verb : `${verb} (Enter)`}
      disabled={disabled}
    >
      {isEdit ? <ReadIcon /> : <SendIcon />}
    </button>
  );
}

export function Composer(props: MessageListProps) {
  const { timeline } = props;
  const connection = useView().app.connection.value.kind;
  const composer = useComposer(props);
  const { task, text, input, autocomplete, isTooLong, tray, empty, editProblem, endTask, send } = composer;
  const draft = text.value;
  const refocus = (): void => {
    if (!isTouch()) input.current?.focus();
  };
  return (
    <form
      class="composer"
      aria-label="Write a message"
      onSubmit={(event) => {
        event.preventDefault();
        send();
      }}
    >
      <StorageProblem text={timeline.storageProblem.value} />
      <ErrorNotice text={editProblem} />
      {task && <TaskBanner task={task} cancel={endTask} />}
      {tray && <StagedFiles tray={tray} done={refocus} />}
      <div class={isTooLong ? 'composer-box composer-over' : 'composer-box'}>
        {autocomplete.list}
        <textarea
          ref={input}
          rows={1}
          value={draft}
          dir="auto"
          enterkeyhint={isTouch() ? 'enter' : 'send'}
          aria-label={`Message to ${timeline.peer.value}`}
          aria-describedby={task ? 'composer-task composer-note' : 'composer-note'}
          aria-invalid={isTooLong}
          placeholder={
            connection === 'live' || connection === 'connecting'
              ? `Message ${timeline.peer.value}`
              : 'You can keep writing. Messages will be sent later.'
          }
          onKeyDown={keyHandlerFor(props, composer)}
          onInput={({ currentTarget: box }) => {
            text.value = typedText(box);
            autocomplete.typedAt(box.selectionEnd);
          }}
          onBlur={autocomplete.close}
          onClick={autocomplete.close}
          {...autocomplete.attributes}
        />
        {tray && (
          <AttachButtons tray={tray} done={refocus} peer={timeline.peer.value} hasCamera={isTouch()} />
        )}
        <SendButton isEdit={task?.edited !== undefined} disabled={empty || isTooLong} />
      </div>
      <div class="composer-note" id="composer-note" aria-live="polite">
        <LengthNote draft={draft} />
      </div>
    </form>
  );
}
