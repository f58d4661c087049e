// The dialog for starting a direct conversation with one person, or a group with several.
import { Dialog } from '../controls/dialog';
import { ErrorNotice } from '../controls/form_controls';
import { useAction } from '../state/query_hooks';
import { useTeam } from '../state/team_context';
import { peerOfRoom, useView } from '../state/view_state';
import { PeoplePicker, usePeoplePicker } from './people_picker';

const kMaxOthers = 8;

export function NewConversation() {
  const view = useView();
  const { rooms, me } = useTeam();
  const { run, problem } = useAction();
  const picker = usePeoplePicker([{ id: me, name: '' }]);
  const { chosen } = picker;
  const isTooLarge = chosen.length > kMaxOthers;
  const start = (): void => {
    const [first, second] = chosen;
    if (first && !second) view.open({ name: first.name, id: first.id });
    else if (!isTooLarge)
      run(
        () => rooms.openGroup(chosen.map(({ id }) => id)),
        (room) => view.open(peerOfRoom(room)),
      );
  };
  return (
    <Dialog
      title="Start a conversation"
      class="dialog-tall"
      close={() => {
        view.dialog.value = null;
      }}
    >
      <div class="dialog-body">
        <section class="section">
          <p>Choose one person, or up to {kMaxOthers} for a group.</p>
          <PeoplePicker picker={picker} submit={start} emptyText="No one else is here yet." />
        </section>
      </div>
      <div class="dialog-actions dialog-foot">
        <ErrorNotice
          text={isTooLarge ? `For more than ${kMaxOthers} other people, create a private room.` : problem}
        />
        <button
          type="button"
          class="button button-main"
          disabled={chosen.length === 0 || isTooLarge}
          onClick={start}
        >
          {chosen.length > 1 ? `Message ${chosen.length} people` : 'Message'}
        </button>
      </div>
    </Dialog>
  );
}
