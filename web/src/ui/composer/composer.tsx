// The composer, in which the user writes a message. The model owns the draft, the reply target and any edit
// in progress. They are therefore kept when this view closes, when the page is reloaded, and during a
// failover.
import { useEffect, useState } from 'preact/hooks';
import type { ThreadTimeline, Timeline } from '../../model/contract/messages';
import { useRoomTitle } from '../controls/avatar';
import { ErrorNotice, IconButton } from '../controls/form_controls';
import { CloseIcon, EditIcon, ReadIcon, ReplyIcon, SendIcon, Stroke } from '../controls/icons';
import { kCommandKey } from '../controls/keyboard';
import { EmojiPicker } from '../emoji/emoji_picker';
import { AttachButtons, StagedFiles } from '../files/attachment_tray';
import { Quote } from '../messages/quote';
import { useProfiles } from '../state/team_context';
import { useView } from '../state/view_state';
import { findCodeBlocks } from '../text/code_ranges';
import { plural, typingText } from '../text/labels';
import { bodySize } from '../text/text_limits';
import { MentionWarning } from './mention_warning';
import { replaceSelection } from './text_editing';
import {
  inputHandlerFor,
  isTouch,
  keyHandlerFor,
  pasteAsTable,
  useComposer,
  type ComposerProps,
  type ComposerState,
} from './use_composer';

const kProblemDelay_ms = 1_000;
const kLongDraft = /\n|.{20}/u; // Matches a draft that does not fit beside the buttons on a phone.

const isThread = (timeline: Timeline): timeline is ThreadTimeline => timeline.threadId !== undefined;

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

// Shows a warning that the browser cannot save or update the outbox, once the problem has lasted for
// kProblemDelay_ms. The delay avoids a needless warning if an unsaved message reaches the server within that
// time.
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

function TaskBanner({ composer, id }: { readonly composer: ComposerState; readonly id: string }) {
  const { replyTarget, endTask } = composer;
  return (
    <div class="composer-context">
      {replyTarget ? <ReplyIcon /> : <EditIcon />}
      <div class="quote" id={id}>
        {replyTarget ? (
          <>
            <span class="visually-hidden">Replying to </span>
            <Quote of={replyTarget} />
          </>
        ) : (
          <b>Editing your message</b>
        )}
      </div>
      <IconButton label="Cancel" click={endTask}>
        <CloseIcon />
      </IconButton>
    </div>
  );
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

function EmojiButton({ open }: { readonly open: (near: DOMRect) => void }) {
  return (
    <button
      type="button"
      class="icon-button emoji-button"
      aria-label="Insert emoji"
      data-tip="Insert emoji"
      onClick={({ currentTarget }) => open(currentTarget.getBoundingClientRect())}
    >
      <Stroke>
        <circle cx="10" cy="10" r="7.5" />
        <path d="M7 12a3.8 3.8 0 0 0 6 0M7.5 7.6v.6M12.5 7.6v.6" />
      </Stroke>
    </button>
  );
}

function Typing({ timeline }: { readonly timeline: Timeline }) {
  const names = useProfiles(timeline.typing.value).map(({ name, displayName }) => displayName || name);
  // Wrap names in Unicode bidi isolates, so that a right-to-left name cannot reorder the sentence.
  return (
    <span class="composer-typing">
      {typingText(names.map((name) => (/[^ -\u052f]/u.test(name) ? `\u2068${name}\u2069` : name)))}
    </span>
  );
}

function AlsoToRoom({ thread, title }: { readonly thread: ThreadTimeline; readonly title: string }) {
  return (
    <label class="also-to-room">
      <input
        type="checkbox"
        checked={thread.alsoToRoom.value}
        onChange={({ currentTarget }) => {
          thread.alsoToRoom.value = currentTarget.checked;
        }}
      />
      <span>
        {thread.isInRoom ? (
          <>
            Also send to <bdi>{title}</bdi>
          </>
        ) : (
          'Also send to the conversation'
        )}
      </span>
    </label>
  );
}

interface TextBoxProps extends ComposerProps {
  readonly composer: ComposerState;
  readonly title: string;
  readonly describedBy: string;
}

function TextBox(props: TextBoxProps) {
  const { composer, title, inThread } = props;
  const connection = useView().app.connection.value.kind;
  const invitation = inThread ? 'Reply…' : `Message ${title}`;
  const isOnline = connection === 'live' || connection === 'connecting';
  return (
    <textarea
      ref={composer.input}
      rows={1}
      value={composer.text}
      dir="auto"
      enterkeyhint={isTouch() ? 'enter' : 'send'}
      aria-label={inThread ? 'Reply in thread' : `Message to ${title}`}
      aria-describedby={props.describedBy}
      aria-invalid={composer.isTooLong}
      placeholder={isOnline ? invitation : 'You can keep writing'}
      onKeyDown={keyHandlerFor(props, composer)}
      onInput={inputHandlerFor(composer)}
      onPaste={pasteAsTable}
      onBlur={composer.autocomplete.close}
      onClick={composer.autocomplete.close}
      {...composer.autocomplete.attributes}
    />
  );
}

function Footer({
  timeline,
  text,
  id,
}: {
  readonly timeline: Timeline;
  readonly text: string;
  readonly id: string;
}) {
  const isInCode = !isTouch() && findCodeBlocks(text).isOpen;
  return (
    <div class="composer-footer">
      <Typing timeline={timeline} />
      <div class="composer-note" id={id} aria-live="polite">
        {isInCode && <span>End the code with ```, or send with {kCommandKey}+Enter</span>}
        <LengthNote draft={text} />
      </div>
    </div>
  );
}

export function Composer(props: ComposerProps) {
  const { timeline, room, inThread } = props;
  const composer = useComposer(props);
  const { editing, text, lastSent, input, autocomplete, isTooLong, tray } = composer;
  const [pickerAt, setPickerAt] = useState<DOMRect>();
  const title = useRoomTitle(room) || timeline.peer.value;
  const id = inThread ? 'thread-composer' : 'composer';
  const hasTask = editing !== null || composer.replyTarget !== null;
  const isSent = text === '' && lastSent !== '';
  const refocus = (): void => {
    if (!isTouch()) input.current?.focus();
  };
  // Inserting text moves the focus to the textarea, which is possible only once the emoji picker has closed.
  // So insert the emoji after a timeout.
  const insert = (emoji: string): void => {
    setTimeout(() => input.current && replaceSelection(input.current, emoji));
  };
  return (
    <>
      <form
        class="composer"
        aria-label={inThread ? 'Write a reply' : 'Write a message'}
        onSubmit={(event) => {
          event.preventDefault();
          composer.send();
        }}
      >
        <StorageProblem text={timeline.storageProblem.value} />
        <ErrorNotice text={composer.editProblem} />
        <MentionWarning
          text={isSent ? lastSent : autocomplete.settledText}
          isSent={isSent}
          room={room}
          peer={title}
        />
        {hasTask && <TaskBanner composer={composer} id={`${id}-task`} />}
        {tray && <StagedFiles tray={tray} done={refocus} />}
        <div
          class={isTooLong ? 'composer-box composer-over' : 'composer-box'}
          data-long={kLongDraft.test(text) || undefined}
        >
          {autocomplete.list}
          <TextBox
            {...props}
            composer={composer}
            title={title}
            describedBy={`${hasTask ? `${id}-task ` : ''}${id}-note`}
          />
          <EmojiButton open={setPickerAt} />
          {tray && <AttachButtons tray={tray} done={refocus} peer={title} hasCamera={isTouch()} />}
          <SendButton isEdit={editing !== null} disabled={composer.empty || isTooLong} />
        </div>
        {isThread(timeline) && !editing && <AlsoToRoom thread={timeline} title={title} />}
        <Footer timeline={timeline} text={text} id={`${id}-note`} />
      </form>
      {pickerAt && (
        <EmojiPicker
          title="Insert emoji"
          near={pickerAt}
          pick={insert}
          close={() => setPickerAt(undefined)}
        />
      )}
    </>
  );
}
