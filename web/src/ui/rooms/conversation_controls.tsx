// The user's own preferences for a conversation: the favorite mark and the notification level.
import { useComputed } from '@preact/signals';
import { useId, useRef, useState } from 'preact/hooks';
import type { NotificationLevel } from '../../model/contract/activity';
import type { ConversationRow } from '../../model/contract/app';
import type { Outcome } from '../../model/contract/common';
import type { Room } from '../../model/contract/team';
import { Dialog } from '../controls/dialog';
import { ErrorNotice, Switch } from '../controls/form_controls';
import { BellIcon, StarIcon } from '../controls/icons';
import { useAction } from '../state/query_hooks';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';

const kLevels: Readonly<Record<NotificationLevel, readonly [label: string, hint: string]>> = {
  all: ['All messages', 'Notify me of every new message.'],
  mentions: ['Mentions', 'Notify me of mentions, replies to me, and threads that I follow.'],
  nothing: ['Nothing (mute completely)', 'Silence this conversation. It still appears in Activity.'],
};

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
    <div class="levels" role="radiogroup" aria-label="Notifications">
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
            {kLevels[level][1]}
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
  return (
    <>
      <Switch
        label="Mute"
        hint="Hide the unread count and ignore @all. Mentions of my name still notify me, unless the level is Nothing."
        on={room.muted}
        change={(on) => run(() => rooms.mute(room.id, on))}
      />
      <ErrorNotice text={problem} />
    </>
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
  const { preferences } = useTeam();
  const row = useComputed(() => view.app.conversations.value.find((each) => each.id === id)).value;
  const [menu, setMenu] = useState<DOMRect>();
  if (!row) return null;
  const report = (outcome: Outcome): void => {
    if (!outcome.ok) view.showToast(outcome.message);
  };
  const toggleFavorite = (): void => void preferences.setFavorite(id, !row.favorite).then(report);
  const favoriteAction = row.favorite ? 'Remove from favorites' : 'Add to favorites';
  return (
    <>
      <button
        type="button"
        class="icon-button only-wide"
        aria-label={favoriteAction}
        data-tip={favoriteAction}
        onClick={toggleFavorite}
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
      {menu && (
        <Dialog title="Notifications" class="menu popover-card" near={menu} close={() => setMenu(undefined)}>
          <div class="dialog-body">
            {row.room?.muted && <p class="notice">This room is muted. Choosing another level unmutes it.</p>}
            <LevelChoice id={id} row={row} />
            {row.room && !row.group && <MuteSwitch room={row.room} />}
            <button type="button" class="button favorite-toggle" onClick={toggleFavorite}>
              {favoriteAction}
            </button>
          </div>
        </Dialog>
      )}
    </>
  );
}
