// One conversation in the sidebar. A room takes one line, and a direct conversation or a group also shows its
// last message.
import { pathOf } from '../../model/common/names';
import type { ConversationRow } from '../../model/contract/app';
import { Avatar, Name } from '../controls/avatar';
import { BellIcon, EditIcon, MoreIcon, StatusIcon } from '../controls/icons';
import { nowSignal } from '../state/clock';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { badgeText } from '../text/labels';
import { plainText } from '../text/plain_text';
import { fullLabel, rowLabel } from '../text/time_format';
import { isDirect, isUnread } from './sections';

interface RowProps {
  readonly row: ConversationRow;
  readonly isOpen: boolean;
}

// Returns a click handler that calls `act` instead of following the link. A click with Ctrl, Cmd or Shift is
// left to the browser, which opens the link in a new tab or window.
export const onPlainClick = (act: () => void) => (event: MouseEvent) => {
  if (event.metaKey || event.ctrlKey || event.shiftKey) return;
  event.preventDefault();
  act();
};

function RowBadges({ row, isOpen }: RowProps) {
  const mentions = isDirect(row) && row.unread > 0 ? 0 : row.forMe;
  return (
    <span class="row-end">
      {row.hasDraft && !isOpen && (
        <span class="row-draft" title="Draft">
          <EditIcon />
          <span class="visually-hidden">draft</span>
        </span>
      )}
      {row.level === 'nothing' && (
        <span title="Muted completely">
          <BellIcon isOff />
          <span class="visually-hidden">silenced</span>
        </span>
      )}
      {row.queued > 0 && (
        <>
          <StatusIcon status="queued" />
          <span class="visually-hidden">{row.queued} queued</span>
        </>
      )}
      {isUnread(row) && mentions > 0 && (
        <span class={isDirect(row) ? 'badge badge-for-me' : 'badge badge-mention'}>
          {badgeText(mentions)}
          <span class="visually-hidden">
            {isDirect(row) ? ' unread' : mentions === 1 ? ' mention' : ' mentions'}
          </span>
        </span>
      )}
      {isUnread(row) && row.unread > 0 && (
        <span class={isDirect(row) ? 'badge badge-for-me' : 'badge badge-quiet'}>
          {badgeText(row.unread)}
          <span class="visually-hidden"> unread</span>
        </span>
      )}
    </span>
  );
}

// Fills two cells of the row's grid: the time, and the beginning of the last message.
export function LastMessage({ row, now }: { readonly row: ConversationRow; readonly now: Date }) {
  const sender = row.lastMine ? 'You' : row.lastSender;
  return (
    <>
      <span class="row-time">
        {row.lastAt !== undefined && (
          <time dateTime={row.lastAt.toISOString()} title={fullLabel(row.lastAt)}>
            {rowLabel(row.lastAt, now)}
          </time>
        )}
      </span>
      <span class="row-line" dir="auto">
        {sender !== undefined && row.lastLine !== '' && (
          <>
            <bdi>{sender}:</bdi>{' '}
          </>
        )}
        {plainText(row.lastLine)}
      </span>
    </>
  );
}

// @preact/signals skips rendering a component that reads a signal and has no state, as long as its props are
// unchanged. This is such a component, so switching conversations renders only two rows: the one that was
// open, and the one that opens.
export function Row({ row, isOpen }: RowProps) {
  const view = useView();
  const hasMenu = useTeam().activity.isAvailable.value && row.id !== undefined;
  const now = nowSignal.value;
  const { room } = row;
  const quiet = room?.archived ? 'archived' : room?.muted ? 'muted' : undefined;
  const state = isUnread(row) ? ' row-unread' : quiet || row.level === 'nothing' ? ' row-quiet' : '';
  return (
    <li data-conversation={row.id?.toString()}>
      <a
        class={`conversation-row${isDirect(row) ? '' : ' row-room'}${state}`}
        href={`#/${pathOf(row.peer)}`}
        aria-current={isOpen ? 'true' : undefined}
        onClick={onPlainClick(() => view.openRow(row))}
      >
        <Avatar
          name={row.peer}
          id={row.peerId}
          room={room}
          size={isDirect(row) ? 32 : 20}
          gone={row.peerGone}
        />
        <span class="row-name">
          <Name name={row.peer} id={row.peerId} room={room} />
          {quiet && <span class="row-self"> ({quiet})</span>}
          {room?.byInvitation && <span class="visually-hidden">, {room.group ? 'group' : 'private'}</span>}
          {row.peerGone ? (
            <span class="visually-hidden">, account deleted</span>
          ) : (
            view.isSelf(row.peer) && <span class="row-self"> (you)</span>
          )}
        </span>
        {isDirect(row) && <LastMessage row={row} now={now} />}
        <RowBadges row={row} isOpen={isOpen} />
      </a>
      {/* `useRowMenu` handles the click for all rows. */}
      {hasMenu && (
        <button
          type="button"
          class="icon-button row-more"
          aria-label="Conversation actions"
          aria-haspopup="dialog"
          data-tip="Mute, mark as read and more"
        >
          <MoreIcon />
        </button>
      )}
    </li>
  );
}
