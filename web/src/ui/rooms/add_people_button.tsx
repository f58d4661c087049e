// Opens the dialog for adding members, if the user may add any.
import type { Room } from '../../model/contract/team';
import { SmallButton } from '../controls/form_controls';
import { useView } from '../state/view_state';

export function AddPeopleButton({ room }: { readonly room: Room }) {
  const { dialog } = useView();
  return !room.group && (room.owner || !room.byInvitation) ? (
    <SmallButton
      click={() => {
        dialog.value = 'add_people';
      }}
    >
      Add people
    </SmallButton>
  ) : null;
}
