// The dialog that lists a conversation's pinned messages.
import { Dialog } from '../controls/dialog';
import { HitList } from '../controls/hit_list';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { HitRow } from './hit_row';

export function Pins({ conversationId }: { readonly conversationId: bigint }) {
  const { dialog } = useView();
  const { messages } = useTeam();
  return (
    <Dialog
      title="Pinned messages"
      close={() => {
        dialog.value = null;
      }}
    >
      <div class="dialog-body">
        <HitList
          loadPage={(page) => messages.pinned(conversationId, page)}
          deps={[conversationId]}
          emptyText="No pinned messages yet. Choose “Pin” in a message's ⋯ menu to pin it for everyone here."
          row={(hit) => <HitRow key={hit.message.key} hit={hit} />}
        />
      </div>
    </Dialog>
  );
}
