// The buttons that jump down to the newest message, and up to the first unread one.
import { DownIcon, ReadIcon, UpIcon } from '../controls/icons';
import { useView } from '../state/view_state';
import { badgeText } from '../text/labels';

export interface ScrollState {
  readonly isAway: boolean; // Whether the list is scrolled away from the newest message.
  readonly above: number; // `above` and `below` count the unseen messages outside the viewport.
  readonly below: number;
}

export type JumpTarget = 'newest' | 'first_unread';

export function JumpButtons({
  scrollState,
  go,
  markAllRead,
}: {
  readonly scrollState: ScrollState;
  readonly go: (target: JumpTarget) => void;
  readonly markAllRead: () => void;
}) {
  const marksRead = useView().app.settings.markRead.value;
  return (
    <>
      {scrollState.above > 0 && (
        <div class="to-unread">
          <button type="button" class="jump" onClick={() => go('first_unread')}>
            <UpIcon />
            <span class="badge">{badgeText(scrollState.above)}</span>First unread
          </button>
          {marksRead && (
            <button
              type="button"
              class="jump"
              aria-label="Mark all as read"
              data-tip="Mark all as read"
              onClick={markAllRead}
            >
              <ReadIcon />
            </button>
          )}
        </div>
      )}
      {scrollState.isAway && (
        <button type="button" class="jump to-newest" onClick={() => go('newest')}>
          <DownIcon />
          {scrollState.below > 0 ? (
            <>
              <span class="badge">{badgeText(scrollState.below)}</span>New messages
            </>
          ) : (
            'Newest'
          )}
        </button>
      )}
    </>
  );
}
