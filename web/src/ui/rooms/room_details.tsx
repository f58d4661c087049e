// The room details dialog: the members, the user's own settings, and the owners' settings.
import { useEffect, useState } from 'preact/hooks';
import type { Room, RoomSettings } from '../../model/contract/team';
import { Avatar } from '../controls/avatar';
import { ConfirmDialog, Dialog } from '../controls/dialog';
import { ErrorNotice, SmallButton, Switch } from '../controls/form_controls';
import { AvatarPicker } from '../files/avatar_picker';
import { useAction } from '../state/query_hooks';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { RoomFields } from './room_browser';
import { Members } from './room_members';

function OwnerSettings({ room }: { readonly room: Room }) {
  const { rooms } = useTeam();
  // Only the edited fields are sent, because another owner may change the others meanwhile.
  const [change, setChange] = useState<Partial<RoomSettings>>({});
  const { run, problem } = useAction();
  return (
    <section class="section">
      <h3>Owner settings</h3>
      <AvatarPicker pictureId={room.pictureId} roomId={room.id}>
        <Avatar name="#" room={room} size={40} />
      </AvatarPicker>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          run(
            () => rooms.update(room.id, change),
            () => setChange({}),
          );
        }}
      >
        <RoomFields room={{ ...room, ...change }} change={(more) => setChange({ ...change, ...more })} />
        <div class="dialog-actions">
          <button type="submit" class="button" disabled={Object.keys(change).length === 0}>
            Save changes
          </button>
        </div>
      </form>
      <ErrorNotice text={problem} />
      <div class="entry">
        <div>
          <p>An archived room is read-only, but can still be searched.</p>
        </div>
        <SmallButton click={() => run(() => rooms.update(room.id, { archived: !room.archived }))}>
          {room.archived ? 'Unarchive' : 'Archive'}
        </SmallButton>
      </div>
    </section>
  );
}

function leavingText({ byInvitation, hidesPast, memberCount }: Room): string {
  if (byInvitation && memberCount === 1)
    return "You're the last member. No one will be able to read this room again.";
  return `${byInvitation ? 'Only an owner can add you again.' : 'You can join again at any time.'}${hidesPast ? " You'll lose access to its earlier messages." : ''}`;
}

export function RoomDetails({ room }: { readonly room: Room }) {
  const view = useView();
  const { rooms } = useTeam();
  const [isLeaving, setLeaving] = useState(false);
  const { run, problem } = useAction();
  useEffect(() => {
    void rooms.refresh();
  }, [rooms, room.memberCount]);
  const leave = (): void => {
    view.closeConversation();
    void rooms
      .leave(room.id)
      .then((outcome) => view.showToast(outcome.ok ? `You left #${room.name}.` : outcome.message));
  };
  return (
    <>
      <Dialog
        title={`#${room.name}`}
        class="tall"
        close={() => {
          view.dialog.value = null;
        }}
      >
        <div class="dialog-body">
          <section class="section">
            {room.topic !== '' && <div dir="auto">{room.topic}</div>}
            <div class="entry">
              <div>
                <p>
                  {room.byInvitation
                    ? 'Private: only members can see this room.'
                    : 'Public: anyone can join.'}{' '}
                  {room.hidesPast && "New members don't see earlier messages."}
                </p>
              </div>
              <SmallButton click={() => setLeaving(true)}>Leave room</SmallButton>
            </div>
            <Switch
              label="Mute"
              hint="Hide the unread count, and notify me only when I'm mentioned by name."
              on={room.muted}
              change={(on) => run(() => rooms.mute(room.id, on))}
            />
            <ErrorNotice text={problem} />
          </section>
          <Members room={room} />
          {room.owner && <OwnerSettings room={room} />}
        </div>
      </Dialog>
      {isLeaving && (
        <ConfirmDialog
          title="Leave this room?"
          action="Leave"
          text={leavingText(room)}
          confirm={leave}
          close={() => setLeaving(false)}
        />
      )}
    </>
  );
}
