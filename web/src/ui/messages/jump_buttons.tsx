// The buttons that jump to the newest message, to the first unread one, to the next mention, and to a
// thread with unread direct messages. Also the button that marks all messages as read.
import { batch } from '@preact/signals';
import { useRef } from 'preact/hooks';
import type { Timeline } from '../../model/contract/messages';
import { DownIcon, ReadIcon, UpIcon } from '../controls/icons';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { badgeText } from '../text/labels';
import type { ListViewport } from './list_viewport';
import { jumpTargetOf } from './message_actions';

interface JumpProps {
  readonly timeline: Timeline;
  readonly viewport: ListViewport;
}

// A jump button disappears once it has been pressed. Move the focus to the message list, so that the focus is
// not lost with the button.
function keepFocus({ currentTarget: button }: { readonly currentTarget: HTMLElement }): void {
  if (document.activeElement === button)
    button.closest('.log-frame')?.querySelector<HTMLElement>('.log')?.focus({ preventScroll: true });
}

function NextMention({ timeline, viewport, count }: JumpProps & { readonly count: number }) {
  const view = useView();
  // The id of the last mention that the button jumped to. If the user has turned off the setting "Mark
  // messages as read when I see them", a mention stays unread after the jump. Without this id, the button
  // would then jump to the same mention again.
  const visited = useRef(0n);
  const jump = (): void => {
    const mentions = viewport.mentionsOutside();
    const next = mentions.find(({ messageId }) => messageId > visited.current) ?? mentions[0];
    if (!next) return;
    visited.current = next.messageId;
    batch(() => {
      if (next.threadId !== undefined && next.threadId !== timeline.threadId)
        view.openThread(next.threadId, next.messageId);
      else jumpTargetOf(view, timeline).value = next.messageId;
      view.jumpIsActivity.value = true;
    });
  };
  return (
    <button type="button" class="jump" onClick={jump}>
      <span class="visually-hidden">Jump to </span>Next mention{' '}
      <span class="badge badge-at">@{badgeText(count)}</span>
    </button>
  );
}

// The unread count of a direct conversation includes unread replies in threads. Those replies can be hard to
// find, because a thread's first message may be far from the visible messages. This button opens the next
// thread that has unread replies.
function NextDirectThread({ timeline, viewport }: JumpProps) {
  const view = useView();
  // Leave out the newest message's thread while the list is at or near its end. That message shows the number
  // of its unread replies, and the button would cover the number.
  const inSight = viewport.scrollState.value.isAway ? undefined : timeline.messages.value.at(-1)?.id;
  const threads = useTeam().activity.directThreads.value.filter(
    ({ peer, threadId }) =>
      peer.conversationId === timeline.conversationId.value &&
      threadId !== view.thread.value &&
      threadId !== inSight,
  );
  const next = threads.at(-1);
  const count = threads.reduce((sum, { unreadReplies }) => sum + unreadReplies, 0);
  return next ? (
    <button type="button" class="jump" onClick={() => view.openThread(next.threadId)}>
      <span class="badge">{badgeText(count)}</span>New in {threads.length === 1 ? 'a thread' : 'threads'}
    </button>
  ) : null;
}

export function JumpButtons({ timeline, viewport }: JumpProps) {
  const marksRead = useView().app.settings.markRead.value;
  const { isAway, above, below, mentions } = viewport.scrollState.value;
  // Show the number of unread messages above the screen only if that number is complete. A timeline that was opened at
  // a message may not have loaded the earlier unread messages.
  const isAboveCounted =
    timeline.start.value?.kind !== 'message' ||
    !timeline.hasOlder.value ||
    timeline.messages.value.find(({ mine }) => !mine)?.unread === false;
  const go = (kind: 'newest' | 'first_unread') => (event: Parameters<typeof keepFocus>[0]) => {
    keepFocus(event);
    const moved = kind === 'newest' ? timeline.jumpToNewest().then(() => true) : timeline.jumpToFirstUnread();
    void moved.then((hasMoved) => {
      if (hasMoved) viewport.go({ kind });
    });
  };
  return (
    <>
      {above > 0 && (
        <div class="unread-jumps">
          <button type="button" class="jump" onClick={go('first_unread')}>
            <UpIcon />
            {isAboveCounted && <span class="badge">{badgeText(above)}</span>}First unread
          </button>
          {marksRead && (
            <button
              type="button"
              class="jump"
              aria-label="Mark all as read"
              data-tip="Mark all as read"
              onClick={(event) => {
                keepFocus(event);
                timeline.markAllSeen();
              }}
            >
              <ReadIcon />
            </button>
          )}
        </div>
      )}
      <div class="jumps">
        {mentions > 0 && <NextMention timeline={timeline} viewport={viewport} count={mentions} />}
        {timeline.threadId === undefined && <NextDirectThread timeline={timeline} viewport={viewport} />}
        {isAway && (
          <button type="button" class="jump to-newest" onClick={go('newest')}>
            <DownIcon />
            {below > 0 ? (
              <>
                <span class="badge">{badgeText(below)}</span>New messages
              </>
            ) : (
              'Newest'
            )}
          </button>
        )}
      </div>
    </>
  );
}
