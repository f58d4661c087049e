// In a narrow window, this button leaves a conversation and returns to the screen that the user came from.
import type { Screen } from '../state/routes';
import { useView } from '../state/view_state';
import { BackIcon } from './icons';

const kLabels: Readonly<Record<Screen, string>> = {
  activity: 'Back to Activity',
  conversations: 'Back to conversations',
  saved: 'Back to Saved',
};

export function BackButton() {
  const view = useView();
  return (
    <button
      type="button"
      class="icon-button only-narrow"
      aria-label={kLabels[view.lastScreen.value]}
      onClick={() => view.openScreen(view.lastScreen.value)}
    >
      <BackIcon />
    </button>
  );
}
