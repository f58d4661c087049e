// The header of a screen in the main pane. In a narrow window it has a button that leaves the screen.
import type { ComponentChild, ComponentChildren } from 'preact';
import { BackButton } from './back_button';

interface PaneHeaderProps {
  readonly title: ComponentChild;
  readonly icon?: ComponentChild;
  readonly subtitle?: ComponentChild;
  readonly children?: ComponentChildren; // The buttons that follow the title in the header.
}

export function PaneHeader({ title, icon, subtitle, children }: PaneHeaderProps) {
  return (
    <header class="bar">
      <BackButton />
      {icon}
      <div class="bar-title">
        <h2>{title}</h2>
        <div class="bar-sub">{subtitle}</div>
      </div>
      {children}
    </header>
  );
}
