// The header of the Activity and Saved screens. In a narrow window, the selected tab above the header already
// says "Activity" or "Saved". The title is then hidden, except from screen readers.
import type { ComponentChildren } from 'preact';
import { PaneHeader } from '../controls/pane_header';
import { useView } from '../state/view_state';

interface ScreenHeaderProps {
  readonly title: string;
  readonly subtitle?: string;
  readonly children?: ComponentChildren; // The buttons, which only a wide window shows.
}

export function ScreenHeader(props: ScreenHeaderProps) {
  return useView().isNarrow.value ? (
    <h2 class="visually-hidden">{props.title}</h2>
  ) : (
    <PaneHeader {...props} />
  );
}
