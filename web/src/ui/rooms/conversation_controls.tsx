// The user's own preferences for a conversation: the favorite mark and the notification level.
import { useComputed } from '@preact/signals';
import { useId, useRef, useState } from 'preact/hooks';
import type { NotificationLevel } from '../../model/contract/activity';
import type { ConversationRow } from '../../model/contract/app';
import type { Room } from '../../model/contract/team';
import { Dialog } from '../controls/dialog';
import { ErrorNotice, Switch } from '../controls/form_controls';
import { BellIcon, StarIcon } from '../controls/icons';
import { useAction } from '../state/query_hooks';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';

const kLevels: Readonly<Record<NotificationLevel, readonly [label: string, hint: string]>> = {
  all: ['All messages', 'Notify me of every new message, except in threads that I do not follow.'],
  mentions: ['Mentions', 'Notify me of mentions, replies to me, and threads that I follow.'],
  nothing: [
    'Nothing (mute completely)',
    'No notifications and no badges, even for mentions. You can still find mentions in Activity.',
  ],
};

// In a direct conversation, threads cannot be followed, and every reply notifies the user.
const hintOf = (level: NotificationLevel, row: ConversationRow): string =>
  level === 'all' && !row.room ? 'Notify me of every new message.' : kLevels[level][1];

export const kPartialMute = 'Mute, except for mentions';

export const favoriteActionOf = (row: ConversationRow): string =>
  row.favorite ? 'Remove from favorites' : 'Add to favorites';

function LevelChoice({ id, row }: { readonly id: bigint; readonly row: ConversationRow }) {
  const { preferences } = useTeam();
  const [problem, setProblem] = useState<string>();
  const name = useId();
  // The level that the user has just chosen. The menu shows it until the cluster has stored it.
  const [pending, setPending] = useState<NotificationLevel>();
  const levels: NotificationLevel[] = row.room ? ['all', 'mentions', 'nothing'] : ['all', 'nothing'];
  // Moving through the levels with the arrow keys chooses several in quick succession. This promise chains
  // the writes, so that the last choice is stored last.
  const stored = useRef(Promise.resolve());
  const choose = (level: NotificationLevel): void => {
    setPending(level);
    stored.current = stored.current.then(async () => {
      const outcome = await preferences.setLevel(id, level);
      setProblem(outcome.ok ? undefined : outcome.message);
      setPending((now) => (now === level ? undefined : now));
    });
  };
  return (
    <div class="notification-levels" role="radiogroup" aria-label="Notifications">
      {levels.map((level) => (
        <label key={level} class="switch">
          <input
            type="radio"
            name={name}
            checked={level === (pending ?? row.level)}
            data-first-focus={level === row.level || undefined}
            aria-label={kLevels[level][0]}
            aria-describedby={`${name}-${level}`}
            onChange={() => choose(level)}
          />
          <span>{kLevels[level][0]}</span>
          <span class="field-hint" id={`${name}-${level}`}>
            {hintOf(level, row)}
          </span>
        </label>
      ))}
      <ErrorNotice text={problem} />
    </div>
  );
}

export function MuteSwitch({ room }: { readonly room: Room }) {
  const { rooms } = useTeam();
  const { run, problem } = useAction();
  const row = useView().app.conversations.value.find(({ id }) => id === room.id);
  if (row?.level === 'nothing')
    return (
      <p class="field-hint">This room is muted completely. Use the bell above the room to change that.</p>
    );
  return (
    <>
      <Switch
        label={kPartialMute}
        hint="Hide the unread count and don't notify me of @all. Mentions of my name, replies to me and threads that I follow still notify me."
        on={room.muted}
        change={(on) => run(() => rooms.mute(room.id, on))}
      />
      <ErrorNotice text={problem} />
    </>
  );
}

function useFavoriteToggle(id: bigint): (row: ConversationRow) => void {
  const view = useView();
  const { preferences } = useTeam();
  return ({ favorite }) => {
    void preferences.setFavorite(id, !favorite).then((outcome) => {
      if (!outcome.ok) view.showToast(outcome.message);
    });
  };
}

interface NotificationsDialogProps {
  readonly id: bigint;
  readonly row: ConversationRow;
  readonly near: DOMRect;
  readonly close: () => void;
}

// The menu with a conversation's notification level and a room's mute switch. The level "nothing" includes
// everything that the mute switch does, so the switch is hidden at that level.
export function NotificationsDialog({ id, row, near, close }: NotificationsDialogProps) {
  const toggleFavorite = useFavoriteToggle(id);
  return (
    <Dialog title="Notifications" class="menu popover-card" near={near} close={close}>
      <div class="dialog-body">
        <LevelChoice id={id} row={row} />
        {row.room && !row.group && row.level !== 'nothing' && (
          <div class="partial-mute">
            <MuteSwitch room={row.room} />
            {row.room.muted && <p class="field-hint">Choosing another level turns this off.</p>}
          </div>
        )}
        <button type="button" class="button favorite-toggle" onClick={() => toggleFavorite(row)}>
          {favoriteActionOf(row)}
        </button>
      </div>
    </Dialog>
  );
}

// The buttons in a conversation's header: a star that marks the conversation as a favorite, and a bell that opens the
// notification menu. A phone has no space for the star, so the menu offers that action instead.
export function ConversationControls({ conversationId }: { readonly conversationId: bigint | undefined }) {
  const { isAvailable } = useTeam().activity;
  return conversationId !== undefined && isAvailable.value ? (
    <Controls key={String(conversationId)} id={conversationId} />
  ) : null;
}

function Controls({ id }: { readonly id: bigint }) {
  const view = useView();
  const toggleFavorite = useFavoriteToggle(id);
  const row = useComputed(() => view.app.conversations.value.find((each) => each.id === id)).value;
  const [menu, setMenu] = useState<DOMRect>();
  if (!row) return null;
  const favoriteAction = favoriteActionOf(row);
  return (
    <>
      <button
        type="button"
        class="icon-button only-wide"
        aria-label={favoriteAction}
        data-tip={favoriteAction}
        onClick={() => toggleFavorite(row)}
      >
        <StarIcon isFilled={row.favorite} />
      </button>
      <button
        type="button"
        class="icon-button"
        aria-label={`Notifications: ${kLevels[row.level][0]}`}
        aria-haspopup="dialog"
        data-tip={`Notifications: ${kLevels[row.level][0]}`}
        onClick={(event) => setMenu(event.currentTarget.getBoundingClientRect())}
      >
        <BellIcon isOff={row.level === 'nothing'} />
      </button>
      {menu && <NotificationsDialog id={id} row={row} near={menu} close={() => setMenu(undefined)} />}
    </>
  );
}
