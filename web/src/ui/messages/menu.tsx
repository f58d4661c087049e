// A menu that opens beside its button, or on a phone as a sheet at the bottom of the screen.
import type { ComponentChild, ComponentChildren } from 'preact';
import { Dialog } from '../controls/dialog';

// The arrow keys move the focus between the buttons. Down skips the rest of a row of emoji.
function moveFocusWithArrows(event: KeyboardEvent & { readonly currentTarget: HTMLElement }): void {
  const buttons = [...event.currentTarget.querySelectorAll('button')];
  const at = buttons.findIndex((button) => button === event.target);
  const row = buttons[at]?.closest('.emojis');
  const down = row ? row.childElementCount - at : 1;
  const step = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -1, ArrowDown: down }[event.key];
  if (step === undefined || at < 0) return;
  event.preventDefault();
  buttons[at + step]?.focus();
}

interface MenuProps {
  readonly title: string;
  readonly near: DOMRect | undefined;
  readonly close: () => void;
  readonly children: ComponentChildren;
}

export function Menu({ title, near, close, children }: MenuProps) {
  return (
    <Dialog title={title} class="menu" bare near={near} close={close}>
      <div onKeyDown={moveFocusWithArrows}>{children}</div>
    </Dialog>
  );
}

// Returns a menu item that closes the menu and only then runs its action, `act`. Some actions must move the
// focus, for example to copy text or to focus the composer. The menu is a modal dialog, so the focus cannot
// leave it until it has closed.
export function menuItem(icon: ComponentChild, label: string, close: () => void, act: () => void) {
  return (
    <button
      type="button"
      class="menu-item"
      onClick={() => {
        close();
        setTimeout(act);
      }}
    >
      {icon}
      {label}
    </button>
  );
}
