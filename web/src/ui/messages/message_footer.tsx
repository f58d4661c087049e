// What a message shows below its text: reactions, labels, its thread's summary, and the progress of sending.
import { BookmarkIcon, PinIcon, ReactIcon } from '../controls/icons';
import { UploadProgress } from '../files/attachments';
import type { MessagePartProps } from './message_props';
import { ReactionButtons } from './reactions';
import { ThreadSummary } from './thread_summary';

function Notes(props: MessagePartProps & { readonly isSaved: boolean }) {
  const { message, active, actions, rules, isSaved } = props;
  const { reactions = [], edited, pinned } = message;
  const tab = active ? 0 : -1;
  return (
    <div class="notes">
      <ReactionButtons {...props} />
      {reactions.length > 0 && !rules.isClosed && !message.retracted && (
        <button
          type="button"
          class="reaction-add"
          tabIndex={tab}
          aria-label="Add an emoji"
          onClick={(event) =>
            actions.showDialog('react', message, event.currentTarget.getBoundingClientRect())
          }
        >
          <ReactIcon />
        </button>
      )}
      {pinned && (
        <span class="note">
          <PinIcon />
          Pinned
        </span>
      )}
      {isSaved && (
        <span class="note">
          <BookmarkIcon />
          Saved
        </span>
      )}
      {edited && (
        <button
          type="button"
          class="note"
          tabIndex={tab}
          disabled={rules.isPreview === true}
          data-tip={rules.isPreview === true ? undefined : 'Show edit history'}
          onClick={() => actions.showDialog('earlier', message)}
        >
          Edited
        </button>
      )}
    </div>
  );
}

// Shown below an unsent message: its upload progress, or why it failed, with the matching buttons.
function SendProgress({ message, actions }: MessagePartProps) {
  if (message.files && message.status === 'queued')
    return <UploadProgress message={message} cancel={() => actions.discard(message.key)} />;
  if (message.status !== 'failed') return null;
  return (
    <div class="send-progress">
      <span>{message.failure ?? 'Not sent.'}</span>
      {message.canRetry !== false && (
        <button type="button" class="text-button" onClick={() => actions.retry(message.key)}>
          Retry
        </button>
      )}
      <button type="button" class="text-button" onClick={() => actions.discard(message.key)}>
        Discard
      </button>
    </div>
  );
}

export function MessageFooter(props: MessagePartProps & { readonly isSaved: boolean }) {
  const { message, active, actions, rules, isSaved } = props;
  const { id, reactions = [], edited, pinned, thread, status } = message;
  return (
    <>
      {(reactions.length > 0 || edited || pinned || isSaved) && <Notes {...props} />}
      {thread && id !== undefined && rules.threadId === undefined && (
        <button
          type="button"
          class="thread-summary"
          tabIndex={active ? 0 : -1}
          disabled={rules.isPreview === true}
          onClick={() => actions.openThread(message)}
        >
          <ThreadSummary threadId={id} thread={thread} />
        </button>
      )}
      {(status === 'queued' || status === 'failed') && <SendProgress {...props} />}
    </>
  );
}
