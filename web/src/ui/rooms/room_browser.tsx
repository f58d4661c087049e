// The dialogs for browsing the rooms that the user can see, and for creating a room.
import { useState } from 'preact/hooks';
import type { Room, RoomSettings } from '../../model/contract/team';
import { Avatar } from '../controls/avatar';
import { Dialog } from '../controls/dialog';
import { ErrorNotice, Switch } from '../controls/form_controls';
import { Field } from '../controls/text_field';
import { useAction, useQuery } from '../state/query_hooks';
import { useTeam } from '../state/team_context';
import { peerOfRoom, useView } from '../state/view_state';
import { roomSummary } from '../text/labels';
import { roomPatternTest } from '../text/name_matching';

const kMaxShown = 100;

function RoomEntry({ room }: { readonly room: Room }) {
  const view = useView();
  const { rooms } = useTeam();
  const { run, problem } = useAction();
  const isMember = view.app.conversations.value.some((row) => row.id === room.id);
  const verb = isMember ? 'Open' : 'Join';
  const open = (): void => {
    view.open(peerOfRoom(room));
  };
  return (
    <li class="entry">
      <Avatar name="#" size={32} room={room} />
      <div>
        <b>
          <bdi>{room.name}</bdi>
        </b>
        <p>
          {roomSummary(room)}
          {room.topic !== '' && (
            <>
              {' '}
              · <bdi>{room.topic}</bdi>
            </>
          )}
        </p>
        <ErrorNotice text={problem} />
      </div>
      {!isMember && (
        <button type="button" class="button button-small" aria-label={`Preview ${room.name}`} onClick={open}>
          Preview
        </button>
      )}
      <button
        type="button"
        class={isMember ? 'button button-small' : 'button button-small button-main'}
        aria-label={`${verb} ${room.name}`}
        onClick={() => {
          if (isMember) open();
          else run(() => rooms.join(room.id), open);
        }}
      >
        {verb}
      </button>
    </li>
  );
}

export function RoomBrowser() {
  const { dialog } = useView();
  const { rooms } = useTeam();
  const [typed, setTyped] = useState('');
  const all = useQuery(() => rooms.browse(), []);
  const matches = roomPatternTest(typed.trim());
  const found = (all?.ok ? all.value : [])
    .filter(({ name, topic, group }) => !group && (matches(name) || matches(topic)))
    .sort((a, b) => Number(a.archived) - Number(b.archived) || b.memberCount - a.memberCount);
  return (
    <Dialog
      title="Rooms"
      class="dialog-tall"
      close={() => {
        dialog.value = null;
      }}
    >
      <div class="dialog-body">
        <section class="section">
          <div class="buttons inline-form">
            <Field label="Find a room" name="room" autocomplete="off" first value={typed} change={setTyped} />
            <button
              type="button"
              class="button"
              onClick={() => {
                dialog.value = 'new_room';
              }}
            >
              Create a room
            </button>
          </div>
          {all?.ok === false ? (
            <ErrorNotice text={all.message} />
          ) : (
            found.length === 0 && (
              <p role="status">
                {!all
                  ? 'Loading…'
                  : typed === ''
                    ? 'There are no public rooms yet. Most teams start with one called “general”.'
                    : 'No matching rooms.'}
              </p>
            )
          )}
          <ul class="entries">
            {found.slice(0, kMaxShown).map((room) => (
              <RoomEntry key={room.id} room={room} />
            ))}
          </ul>
          {found.length > kMaxShown && <p>Search by name to see more rooms.</p>}
        </section>
      </div>
    </Dialog>
  );
}

export function RoomFields({
  room,
  first = false,
  change,
}: {
  readonly room: RoomSettings;
  readonly first?: boolean;
  readonly change: (change: Partial<RoomSettings>) => void;
}) {
  return (
    <>
      <Field
        label="Room name"
        name="room-name"
        autocomplete="off"
        isProse
        first={first}
        value={room.name}
        change={(name) => change({ name })}
      />
      <Field
        label="Topic"
        name="topic"
        autocomplete="off"
        isProse
        hint="What this room is about (optional)."
        value={room.topic}
        change={(topic) => change({ topic })}
      />
      <Switch
        label="Private"
        hint="Only people who were added or invited can see a private room. Anyone can join a public room."
        on={room.byInvitation}
        change={(byInvitation) => change({ byInvitation })}
      />
    </>
  );
}

export function NewRoom() {
  const view = useView();
  const { rooms, activity } = useTeam();
  const [isDefault, setDefault] = useState(false);
  const [room, setRoom] = useState({ name: '', topic: '', byInvitation: false, hidesPast: false });
  const { run, problem } = useAction();
  const admin = activity.isAvailable.value && !room.byInvitation ? view.app.access.admin.value : undefined;
  const opened = async (id: bigint): Promise<void> => {
    view.open(peerOfRoom({ ...room, id }));
    const outcome = isDefault ? await admin?.setDefaultRoom(id, true) : undefined;
    if (outcome?.ok === false) view.showToast(outcome.message);
  };
  return (
    <Dialog
      title="Create a room"
      close={() => {
        view.dialog.value = null;
      }}
    >
      <form
        class="dialog-body"
        onSubmit={(event) => {
          event.preventDefault();
          run(
            () => rooms.create(room),
            (id) => void opened(id),
          );
        }}
      >
        <RoomFields room={room} first change={(change) => setRoom({ ...room, ...change })} />
        <Switch
          label="New members don't see earlier messages"
          hint="This can't be changed later."
          on={room.hidesPast}
          change={(hidesPast) => setRoom({ ...room, hidesPast })}
        />
        {admin && (
          <Switch
            label="Default room"
            hint="All current and future users are added to this room automatically, except bots and disabled accounts."
            on={isDefault}
            change={setDefault}
          />
        )}
        <ErrorNotice text={problem} />
        <div class="dialog-actions">
          <button type="submit" class="button button-main" disabled={room.name.trim() === ''}>
            Create room
          </button>
        </div>
      </form>
    </Dialog>
  );
}
