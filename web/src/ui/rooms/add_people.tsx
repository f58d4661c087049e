// The dialog for adding members to a room.
import type { Outcome, Person } from '../../model/contract/common';
import { kMaxAddedAtOnce, type Room, type Rooms } from '../../model/contract/team';
import { InviteHint } from '../account/onboarding';
import { Dialog } from '../controls/dialog';
import { ErrorNotice } from '../controls/form_controls';
import { useAction } from '../state/query_hooks';
import { useMembers, useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { plural } from '../text/labels';
import { PeoplePicker, usePeoplePicker } from './people_picker';

async function addInBatches(rooms: Rooms, roomId: bigint, people: readonly Person[]): Promise<Outcome> {
  for (let added = 0; added < people.length; added += kMaxAddedAtOnce) {
    const ids = people.slice(added, added + kMaxAddedAtOnce).map(({ id }) => id);
    const outcome = await rooms.changeMembers(roomId, 'add', ids);
    if (!outcome.ok)
      return added === 0 ? outcome : { ...outcome, message: `Only ${added} were added. ${outcome.message}` };
  }
  return { ok: true, value: undefined };
}

export function AddPeople({ room }: { readonly room: Room }) {
  const view = useView();
  const { rooms } = useTeam();
  const { run, problem } = useAction();
  const members = useMembers(room.id);
  const picker = usePeoplePicker(members && (members.ok ? members.value : []));
  const { chosen, candidates, found, isSelectingAll } = picker;
  const close = (): void => {
    view.dialog.value = null;
  };
  const count = plural(chosen.length, 'person', 'people');
  const add = (): void => {
    run(
      () => addInBatches(rooms, room.id, chosen),
      () => {
        close();
        view.showToast(`Added ${count}.`);
      },
    );
  };
  return (
    <Dialog title={`Add people to #${room.name}`} class="dialog-tall" close={close}>
      <div class="dialog-body">
        <section class="section">
          <PeoplePicker picker={picker} submit={add} emptyText="Everyone is already in this room." />
          <InviteHint />
        </section>
      </div>
      <div class="dialog-actions dialog-foot">
        <ErrorNotice text={problem ?? picker.problem} />
        {candidates.length > (found.hasMore ? 0 : 1) && (
          <button
            type="button"
            class="button"
            disabled={isSelectingAll}
            onClick={() => void picker.selectAll()}
          >
            Select all
          </button>
        )}
        <button
          type="button"
          class="button button-main"
          disabled={chosen.length === 0 || isSelectingAll}
          onClick={add}
        >
          {chosen.length === 0 ? 'Add' : `Add ${count}`}
        </button>
      </div>
    </Dialog>
  );
}
