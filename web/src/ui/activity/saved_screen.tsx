// The Saved screen: the messages that the user has saved for later.
import { IconButton } from '../controls/form_controls';
import { HitList } from '../controls/hit_list';
import { CloseIcon } from '../controls/icons';
import { HitRow } from '../search/hit_row';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { ScreenHeader } from './screen_header';

export function SavedScreen() {
  const view = useView();
  const { saved } = useTeam();
  const ids = saved.ids.value;
  const remove = async (id: bigint): Promise<void> => {
    const outcome = await saved.set(id, false);
    if (!outcome.ok) view.showToast(outcome.message);
  };
  return (
    <section class="main-pane screen" aria-label="Saved">
      <ScreenHeader title="Saved" subtitle="Only you can see this list" />
      <div class="screen-body">
        <HitList
          loadPage={(page) => saved.list(page)}
          deps={[[...ids].join()]}
          emptyText="Nothing is saved yet. Choose “Save for later” in a message's menu to keep it here."
          row={(hit) => (
            <HitRow key={hit.message.key} hit={hit}>
              <IconButton label="Remove from saved" click={() => void remove(hit.message.id ?? 0n)}>
                <CloseIcon />
              </IconButton>
            </HitRow>
          )}
        />
      </div>
    </section>
  );
}
