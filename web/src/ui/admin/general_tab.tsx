// The admin's "General" tab: the chat's name, its default rooms, push notifications and rate limits.
import { useState } from 'preact/hooks';
import type { Admin } from '../../model/contract/accounts';
import type { Room } from '../../model/contract/team';
import { kMaxChatNameChars } from '../account/first_visitor';
import { ErrorNotice } from '../controls/form_controls';
import { Field } from '../controls/text_field';
import { useAction, useQuery } from '../state/query_hooks';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { IntegrationSettings } from './integration_settings';
import { RoomChecklist } from './room_checklist';

function ChatName({ admin }: { readonly admin: Admin }) {
  const { chatName } = useView().app.access;
  const [typed, setTyped] = useState<string>();
  const [stored, setStored] = useState<string>();
  const { run, problem } = useAction();
  const name = typed ?? chatName.value;
  return (
    <section class="section">
      <form
        onSubmit={(event) => {
          event.preventDefault();
          run(
            () => admin.setChatName(name.trim()),
            () => setStored(name),
          );
        }}
      >
        <Field
          label="Chat name"
          name="chat-name"
          autocomplete="off"
          isProse
          hint="Shown on the login screen, in the sidebar and in the browser's tab."
          maxLength={kMaxChatNameChars}
          value={name}
          change={setTyped}
        />
        <ErrorNotice text={problem} />
        <div class="dialog-actions">
          <p role="status">{stored === name && 'Saved.'}</p>
          <button type="submit" class="button">
            Save name
          </button>
        </div>
      </form>
    </section>
  );
}

function DefaultRooms({ admin }: { readonly admin: Admin }) {
  const { rooms } = useTeam();
  const all = useQuery(() => rooms.browse(), []);
  // The checkboxes that the admin has changed since the list was loaded. A change is undone if its write
  // fails.
  const [changed, setChanged] = useState<ReadonlyMap<bigint, boolean>>(new Map());
  const [problem, setProblem] = useState<string>();
  const change = async ({ id }: Room, isDefault: boolean): Promise<void> => {
    setChanged((before) => new Map(before).set(id, isDefault));
    const outcome = await admin.setDefaultRoom(id, isDefault);
    setProblem(outcome.ok ? undefined : outcome.message);
    if (!outcome.ok) setChanged((before) => new Map(before).set(id, !isDefault));
  };
  const open = (all?.ok ? all.value : []).filter(
    ({ byInvitation, archived, isDefault }) => isDefault || (!byInvitation && !archived),
  );
  return (
    <section class="section">
      <h3>Default rooms</h3>
      <p>
        When you check a public room, all current and future users are added to it automatically, except bots
        and disabled accounts. People can still leave the room.
      </p>
      <ErrorNotice text={all?.ok === false ? all.message : problem} />
      {all?.ok && open.length === 0 && <p>There are no public rooms yet.</p>}
      <RoomChecklist
        rooms={open}
        isChecked={({ id, isDefault = false }) => changed.get(id) ?? isDefault}
        change={(room, isDefault) => void change(room, isDefault)}
      />
    </section>
  );
}

export function General({ admin }: { readonly admin: Admin }) {
  return useTeam().activity.isAvailable.value ? (
    <>
      <ChatName admin={admin} />
      <DefaultRooms admin={admin} />
      <IntegrationSettings />
    </>
  ) : (
    <p>You can name the chat and choose default rooms once all of its servers have been upgraded.</p>
  );
}
