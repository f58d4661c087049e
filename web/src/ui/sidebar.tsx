// The sidebar: the list of rooms and direct conversations, with its header and footer.
import { useEffect, useRef } from 'preact/hooks';
import { pathOf } from '../model/common/names';
import type { ConversationRow } from '../model/contract/app';
import { NotificationPrompt } from './account/notification_settings';
import { Onboarding } from './account/onboarding';
import { AddNamePrompt } from './account/profile_form';
import { AdminButtons } from './admin/admin_dialog';
import { Avatar, Name } from './controls/avatar';
import { IconButton } from './controls/form_controls';
import { HelpIcon, Logo, StatusIcon, PeopleIcon, PlusIcon, SearchIcon, SettingsIcon } from './controls/icons';
import { kCommandKey } from './controls/keyboard';
import { nowSignal } from './state/clock';
import { useView } from './state/view_state';
import { badgeText } from './text/labels';
import { plainText, spansOf } from './text/markdown_parser';
import { fullLabel, rowLabel } from './text/time_format';

// With more rooms than this, each takes only one line, to keep the direct conversations in view.
const kManyRooms = 5;

function RowBadges({ row }: { readonly row: ConversationRow }) {
  const { room } = row;
  return (
    <span class="row-end">
      {row.queued > 0 && (
        <>
          <StatusIcon status="queued" />
          <span class="vh">{row.queued} queued</span>
        </>
      )}
      {room && room.mentions > 0 && (
        <span class="badge badge-mention">
          {badgeText(room.mentions)}
          <span class="vh">{room.mentions === 1 ? ' mention' : ' mentions'}</span>
        </span>
      )}
      {row.unread > 0 && (
        <span class="badge">
          {badgeText(row.unread)}
          <span class="vh"> unread</span>
        </span>
      )}
    </span>
  );
}

function Row({ row }: { readonly row: ConversationRow }) {
  const view = useView();
  const now = nowSignal.value;
  const { room } = row;
  const quiet = room?.archived ? 'archived' : room?.muted ? 'muted' : undefined;
  const sender = row.lastMine ? 'You' : row.lastSender;
  return (
    <li>
      <a
        class={
          row.unread > 0
            ? 'conversation-row row-unread'
            : quiet
              ? 'conversation-row row-quiet'
              : 'conversation-row'
        }
        href={`#/${pathOf(row.peer)}`}
        aria-current={view.isOpen(row) ? 'true' : undefined}
        onClick={(event) => {
          if (event.metaKey || event.ctrlKey || event.shiftKey) return;
          event.preventDefault();
          view.openRow(row);
        }}
      >
        <Avatar name={row.peer} id={row.peerId} room={room} size={40} gone={row.peerGone} />
        <span class="row-name">
          <Name name={row.peer} id={row.peerId} />
          {quiet && <span class="row-self"> ({quiet})</span>}
          {room?.byInvitation && <span class="vh">, private</span>}
          {row.peerGone ? (
            <span class="vh">, account deleted</span>
          ) : (
            view.isSelf(row.peer) && <span class="row-self"> (you)</span>
          )}
        </span>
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
          {plainText(spansOf(row.lastLine))}
        </span>
        <RowBadges row={row} />
      </a>
    </li>
  );
}

function LoadMore() {
  const { app } = useView();
  const end = useRef<HTMLLIElement>(null);
  useEffect(() => {
    if (end.current === null) return;
    const observer = new IntersectionObserver(
      (entries) => {
        if (entries.some((entry) => entry.isIntersecting)) void app.loadMoreConversations();
      },
      { rootMargin: '400px' },
    );
    observer.observe(end.current);
    return () => {
      observer.disconnect();
    };
  }, [app]);
  return (
    <li ref={end} class="list-note">
      Loading more…
    </li>
  );
}

function Rows() {
  const { app, dialog } = useView();
  const rows = app.conversations.value;
  if (rows.length === 0 && !app.conversationsLoaded.value) {
    return (
      <div class="conversations" role="status" aria-label="Loading conversations">
        {[1, 2, 3, 4].map((index) => (
          <div key={index} class="skeleton">
            <i />
            <i />
          </div>
        ))}
      </div>
    );
  }
  const rooms = rows
    .filter(({ room }) => room)
    .sort((a, b) => Number(a.room?.archived) - Number(b.room?.archived));
  const direct = rows.filter(({ room }) => !room);
  return (
    <div class="conversations">
      <div class="list-title">
        <h2>Rooms</h2>
        <button
          type="button"
          class="text-button"
          onClick={() => {
            dialog.value = 'rooms';
          }}
        >
          Browse
        </button>
        <IconButton
          label="New room"
          click={() => {
            dialog.value = 'new_room';
          }}
        >
          <PlusIcon />
        </IconButton>
      </div>
      {rooms.length === 0 && <p class="list-hint">You haven't joined any rooms yet.</p>}
      <ul class={rooms.length > kManyRooms ? 'rooms-many' : undefined}>
        {rooms.map((row) => (
          <Row key={row.key} row={row} />
        ))}
      </ul>
      <div class="list-title">
        <h2>Direct messages</h2>
      </div>
      {direct.length === 0 && <p class="list-hint">No conversations yet.</p>}
      <ul>
        {direct.map((row) => (
          <Row key={row.key} row={row} />
        ))}
        {app.hasMoreConversations.value && <LoadMore key={`more-${String(rows.length)}`} />}
      </ul>
      {rows.length === 0 && (
        <div class="only-narrow onboarding">
          <Onboarding />
        </div>
      )}
    </div>
  );
}

function ConnectionIndicator() {
  const view = useView();
  const connection = view.app.connection.value;
  const label = {
    connecting: 'Connecting…',
    reconnecting: 'Reconnecting…',
    read_only: "Can't send right now",
    offline: 'Offline',
    live: 'Connected',
  }[connection.kind];
  const statusDot =
    connection.kind === 'live'
      ? 'status-dot status-dot-live'
      : connection.kind === 'connecting'
        ? 'status-dot'
        : 'status-dot status-dot-warning';
  return (
    <button
      type="button"
      class="pulse"
      aria-label={`${label}. Show cluster status`}
      aria-pressed={view.clusterShown.value}
      onClick={() => view.toggleCluster()}
    >
      <span class={statusDot} />
      <span>{label}</span>
    </button>
  );
}

export function Sidebar() {
  const view = useView();
  return (
    <nav class="list-pane" aria-label="Conversations">
      <div class="list-head">
        <div class="brand">
          <Logo size={22} />
          Parley
        </div>
        <IconButton
          label="Search messages"
          click={() => {
            view.dialog.value = 'search';
          }}
        >
          <SearchIcon />
        </IconButton>
        <button
          type="button"
          class="icon-button"
          aria-label="Help"
          data-tip="Help and shortcuts (?)"
          onClick={() => {
            view.dialog.value = 'help';
          }}
        >
          <HelpIcon />
        </button>
        <button
          type="button"
          class="icon-button"
          aria-label="Settings"
          data-tip="Settings"
          onClick={() => {
            view.dialog.value = 'settings';
          }}
        >
          <SettingsIcon />
        </button>
      </div>
      <button
        type="button"
        class="find"
        onClick={() => {
          view.dialog.value = 'switcher';
        }}
      >
        <PeopleIcon />
        <span>Find people or rooms</span>
        <kbd class="kbd with-keys" aria-hidden="true">
          {kCommandKey} K
        </kbd>
      </button>
      <Rows />
      <NotificationPrompt />
      <AdminButtons />
      <div class="foot">
        <ConnectionIndicator />
        <AddNamePrompt />
      </div>
    </nav>
  );
}
