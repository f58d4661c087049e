// The header of a screen in the main pane. On a phone it has a button that returns to the conversation list.
import type { ComponentChild, ComponentChildren } from 'preact';
import { useView } from '../state/view_state';
import { BackIcon } from './icons';

interface PaneHeaderProps {
  readonly title: ComponentChild;
  readonly icon?: ComponentChild;
  readonly subtitle?: ComponentChild;
  readonly children?: ComponentChildren; // The buttons at the end.
}

export function PaneHeader({ title, icon, subtitle, children }: PaneHeaderProps) {
  const view = useView();
  return (
    <header class="bar">
      <button
        type="button"
        class="icon-button only-narrow"
        aria-label="Back to conversations"
        onClick={() => view.closeConversation()}
      >
        <BackIcon />
      </button>
      {icon}
      <div class="bar-title">
        <h2>{title}</h2>
        <div class="bar-sub">{subtitle}</div>
      </div>
      {children}
    </header>
  );
}
