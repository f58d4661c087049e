// The buttons that jump down to the newest message, and up to the first unread one.
import { DownIcon, ReadIcon, UpIcon } from '../controls/icons';
import { badgeText } from '../text/labels';
import { useView } from '../state/view_state';

export interface Sight {
  readonly isAway: boolean; // Whether the list is scrolled away from the newest message.
  readonly above: number; // `above` and `below` count the unseen messages outside the viewport.
  readonly below: number;
}

export type Goal = 'newest' | 'first_unread';

export function Jumps({ sight, go, skip }: { readonly sight: Sight; readonly go: (goal: Goal) => void; readonly skip: () => void }) {
  const marksRead = useView().app.settings.markRead.value;
  return (
    <>
      {sight.above > 0 && (
        <div class="to-unread">
          <button type="button" class="jump" onClick={() => { go('first_unread'); }}>
            <UpIcon /><span class="badge">{badgeText(sight.above)}</span>First unread
          </button>
          {marksRead && <button type="button" class="jump" aria-label="Mark all as read" data-tip="Mark all as read" onClick={skip}><ReadIcon /></button>}
        </div>
      )}
      {sight.isAway && (
        <button type="button" class="jump to-newest" onClick={() => { go('newest'); }}>
          <DownIcon />{sight.below > 0 ? <><span class="badge">{badgeText(sight.below)}</span>New messages</> : 'Newest'}
        </button>
      )}
    </>
  );
}
