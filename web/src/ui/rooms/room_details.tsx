// The room details dialog: the members, the user's own settings, and the settings for owners and admins.
import { useEffect, useState } from 'preact/hooks';
import { retentionLabel } from '../../model/common/retention';
import type { Room, RoomSettings } from '../../model/contract/team';
import { RoomAdminSettings } from '../admin/rooms_tab';
import { Avatar, useRoomTitle } from '../controls/avatar';
import { ConfirmDialog, Dialog } from '../controls/dialog';
import { ErrorNotice, SmallButton } from '../controls/form_controls';
import { CopyLinkButton } from '../controls/copy_link_button';
import { LinkedText } from '../controls/linked_text';
import { AvatarPicker } from '../files/avatar_picker';
import { useAction, useQuery } from '../state/query_hooks';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { MuteSwitch } from './conversation_controls';
import { RoomFields } from './room_browser';
import { Members } from './room_members';

// Returns the fields of `edited` whose values differ from those in `saved`.
function unsavedFields(edited: Partial<RoomSettings>, saved: Partial<RoomSettings>): Partial<RoomSettings> {
  return Object.fromEntries(
    Object.entries(edited).filter(([field, value]) => value !== saved[field as keyof RoomSettings]),
  );
}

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
            // The user may have edited the form again during the save.
            () => setChange((edited) => unsavedFields(edited, change)),
            change,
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

function leavingText({ byInvitation, hidesPast, memberCount, group }: Room): string {
  if (group)
    return "You'll be added again if you or another member starts a conversation with the same people.";
  if (byInvitation && memberCount === 1)
    return "You're the last member. No one will be able to read this room again.";
  return `${byInvitation ? 'Only an owner or an admin in the room can add you again.' : 'You can join again at any time.'}${hidesPast ? " You'll lose access to its earlier messages." : ''}`;
}

function About({ room, leave }: { readonly room: Room; readonly leave: () => void }) {
  if (room.group)
    return (
      <section class="section">
        <div class="entry">
          <div>
            <p>Only these people can see this group. To include someone else, start a new group.</p>
          </div>
          <SmallButton click={leave}>Leave group</SmallButton>
        </div>
      </section>
    );
  return (
    <section class="section">
      {room.topic !== '' && (
        <div dir="auto">
          <LinkedText text={room.topic} />
        </div>
      )}
      <p>
        {room.byInvitation ? 'Private: only members can see this room.' : 'Public: anyone can join.'}{' '}
        {room.isDefault && 'Every new account joins it. '}
        {room.hidesPast && "New members don't see earlier messages."}
      </p>
      <div class="buttons">
        <SmallButton click={leave}>Leave room</SmallButton>
        <CopyLinkButton route={{ peer: `#${room.name}`, conversationId: room.id }} />
      </div>
      <MuteSwitch room={room} />
    </section>
  );
}

export function RoomDetails({ room }: { readonly room: Room }) {
  const view = useView();
  const { rooms } = useTeam();
  const [isLeaving, setLeaving] = useState(false);
  const admin = view.app.access.admin.value;
  const [version, setVersion] = useState(0);
  const found = useQuery(() => rooms.find('', room.id), [version]);
  const retentionDays = found?.ok ? (found.value.retentionDays ?? 0) : 0;
  const title = useRoomTitle(room);
  useEffect(() => {
    void rooms.refresh();
  }, [rooms, room.memberCount]);
  const leave = (): void => {
    view.closeConversation();
    void rooms
      .leave(room.id)
      .then((outcome) =>
        view.showToast(outcome.ok ? `You left ${room.group ? 'the group' : title}.` : outcome.message),
      );
  };
  return (
    <>
      <Dialog
        title={title}
        class="dialog-tall"
        close={() => {
          view.dialog.value = null;
        }}
      >
        <div class="dialog-body">
          {retentionDays > 0 && (
            <div class="notice">
              Messages and files here are kept {retentionLabel(retentionDays)}, and then erased.
            </div>
          )}
          <About room={room} leave={() => setLeaving(true)} />
          <Members room={room} />
          {room.owner && <OwnerSettings room={room} />}
          {admin && <RoomAdminSettings admin={admin} room={room} changed={() => setVersion(version + 1)} />}
        </div>
      </Dialog>
      {isLeaving && (
        <ConfirmDialog
          title={room.group ? 'Leave this group?' : 'Leave this room?'}
          action="Leave"
          text={leavingText(room)}
          confirm={leave}
          close={() => setLeaving(false)}
        />
      )}
    </>
  );
}
