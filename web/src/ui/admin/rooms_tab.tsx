// The admin's "Rooms" tab: the retention periods of the chat and of each room, and deleting rooms.
import { useState } from 'preact/hooks';
import { retentionLabel } from '../../model/common/retention';
import type { Admin, Retention } from '../../model/contract/accounts';
import type { Room } from '../../model/contract/team';
import { FormDialog } from '../controls/action_form';
import { useRoomTitle } from '../controls/avatar';
import { DialogButton } from '../controls/confirm_button';
import { RadioGroup, Switch } from '../controls/form_controls';
import { Loaded } from '../controls/loaded';
import { Entry } from '../controls/paged_list';
import { Field } from '../controls/text_field';
import { useQuery } from '../state/query_hooks';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { roomSummary } from '../text/labels';
import { TypedConfirmation } from './typed_confirmation';

const kMaxDays = 36_500;
const kMaxShownRooms = 50;
const kPeriods = { forever: 'Forever', limited: 'Limited' };

interface RetentionProps {
  readonly admin: Admin;
  readonly retention: Retention;
  readonly changed: () => void;
}

// Without `room`, changes the period of the whole chat.
function RetentionDialog({
  admin,
  retention: { chatDays, roomDays },
  room,
  changed,
  close,
}: RetentionProps & { readonly room?: Room; readonly close: () => void }) {
  const stored = room ? roomDays.get(room.id) : chatDays;
  const [period, setPeriod] = useState(stored === undefined ? 'chat' : stored === 0 ? 'forever' : 'limited');
  const [typed, setTyped] = useState(String(stored || ''));
  const [confirmedDays, setConfirmedDays] = useState<number>();
  const place = useRoomTitle(room) || 'this chat';
  const days = period === 'chat' ? undefined : period === 'forever' ? 0 : Number(typed);
  const [before, after] = [stored ?? chatDays, days ?? chatDays];
  const isValid = period !== 'limited' || (/^\s*\d+\s*$/u.test(typed) && after >= 1 && after <= kMaxDays);
  const isShorter = isValid && after !== 0 && (before === 0 || after < before);
  return (
    <FormDialog
      title={`Keep messages in ${place}`}
      action={isShorter ? 'Save and erase' : 'Save'}
      isDangerous={isShorter}
      isIncomplete={!isValid || (isShorter && confirmedDays !== after)}
      submit={() => admin.setRetention(days, room?.id)}
      done={changed}
      close={close}
    >
      <RadioGroup<string>
        label="Retention period"
        options={room ? { chat: "Chat's default", ...kPeriods } : kPeriods}
        chosen={period}
        choose={setPeriod}
      />
      {period === 'chat' && <p>By default, this chat keeps messages {retentionLabel(chatDays)}.</p>}
      {period === 'limited' && (
        <Field
          label="Days"
          name="days"
          autocomplete="off"
          inputMode="numeric"
          error={isValid || typed === '' ? undefined : 'Enter a whole number from 1 to 36,500.'}
          value={typed}
          change={setTyped}
        />
      )}
      {isShorter && (
        <Switch
          label={`Permanently erase messages older than ${after} ${after === 1 ? 'day' : 'days'}`}
          hint="This starts now, and includes files and pinned or saved messages. You can't undo it."
          on={confirmedDays === after}
          change={(on) => setConfirmedDays(on ? after : undefined)}
        />
      )}
    </FormDialog>
  );
}

function RoomButtons(props: RetentionProps & { readonly room: Room }) {
  const { admin, room, changed } = props;
  const view = useView();
  const title = useRoomTitle(room);
  const deleted = (): void => {
    if (view.opened.peek()?.peer.conversationId === room.id) view.closeConversation();
    view.showToast(`You deleted ${title}.`);
    changed();
  };
  return (
    <>
      <DialogButton label="Retention…">
        {(close) => <RetentionDialog {...props} close={close} />}
      </DialogButton>
      <DialogButton label="Delete…">
        {(close) => (
          <TypedConfirmation
            title={`Delete ${title}?`}
            expected={room.group ? 'delete' : room.name}
            action="Delete permanently"
            submit={() => admin.deleteRoom(room.id)}
            done={deleted}
            close={close}
          >
            <p>
              This deletes all of its messages, files and hooks for everyone.
              {!room.group && ' To keep the messages, archive the room instead.'}
            </p>
          </TypedConfirmation>
        )}
      </DialogButton>
    </>
  );
}

// The admin's section of a room's details.
export function RoomAdminSettings({
  changed,
  ...props
}: Omit<RetentionProps, 'retention'> & { readonly room: Room }) {
  const [version, setVersion] = useState(0);
  const loaded = useQuery(() => props.admin.retention(), [version]);
  const reload = (): void => {
    setVersion(version + 1);
    changed();
  };
  return (
    <section class="section">
      <h3>Admin settings</h3>
      <Loaded from={loaded}>
        {(retention) => (
          <div class="buttons">
            <RoomButtons {...props} retention={retention} changed={reload} />
          </div>
        )}
      </Loaded>
    </section>
  );
}

function RoomList({ rooms, ...props }: RetentionProps & { readonly rooms: readonly Room[] }) {
  const [typed, setTyped] = useState('');
  const wanted = typed.trim().replace(/^#/u, '').toLowerCase();
  const found = rooms
    .filter(({ name, group }) => !group && name.toLowerCase().includes(wanted))
    .sort((a, b) => a.name.localeCompare(b.name));
  return (
    <>
      <Field
        label="Search rooms"
        name="search"
        autocomplete="off"
        hint="Private rooms are listed only if you're a member."
        value={typed}
        change={setTyped}
      />
      <ul class="entries">
        {found.slice(0, kMaxShownRooms).map((room) => {
          const days = props.retention.roomDays.get(room.id);
          return (
            <Entry
              key={room.id}
              title={<bdi>#{room.name}</bdi>}
              details={[roomSummary(room), days === undefined ? '' : `kept ${retentionLabel(days)}`]}
            >
              <span class="buttons entry-buttons">
                <RoomButtons {...props} room={room} />
              </span>
            </Entry>
          );
        })}
      </ul>
      {found.length === 0 && <p>No matching rooms.</p>}
      {found.length > kMaxShownRooms && <p>There are more rooms. Search to find them.</p>}
    </>
  );
}

export function RoomsTab({ admin }: { readonly admin: Admin }) {
  const team = useTeam();
  const [version, setVersion] = useState(0);
  const loaded = useQuery(() => admin.retention(), [version]);
  const all = useQuery(() => team.rooms.browse(), [version]);
  const shared = { admin, changed: () => setVersion((before) => before + 1) };
  return (
    <Loaded from={loaded}>
      {(retention) => (
        <>
          <section class="section">
            <h3>Message retention</h3>
            <div class="entry">
              <div>
                Messages are kept {retentionLabel(retention.chatDays)}.
                <p>This applies to direct messages, and to all rooms and groups without their own period.</p>
              </div>
              <DialogButton label="Change…">
                {(close) => <RetentionDialog {...shared} retention={retention} close={close} />}
              </DialogButton>
            </div>
          </section>
          <section class="section">
            <Loaded from={all}>
              {(rooms) => <RoomList {...shared} retention={retention} rooms={rooms} />}
            </Loaded>
          </section>
        </>
      )}
    </Loaded>
  );
}
