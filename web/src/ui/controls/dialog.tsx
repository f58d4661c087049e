// A modal dialog built on the native <dialog> element, which traps the focus and makes the rest of the page
// inert. The focus is restored when the dialog closes.
import type { ComponentChildren } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';
import { CloseIcon } from './icons';

export interface DialogProps {
  readonly title: string;
  readonly class?: string;
  readonly bare?: boolean; // Omits the header. `title` is then only the accessible name.
  readonly ignoresBackdrop?: boolean; // A click beside the dialog does not close it.
  readonly near?: DOMRect | undefined; // For a menu: the rectangle of the button that opened it.
  readonly close: () => void;
  readonly children: ComponentChildren;
}

const kEdge_px = 8;

function placeNear(dialog: HTMLElement, button: DOMRect): void {
  const { offsetWidth, offsetHeight, style } = dialog;
  const top =
    button.bottom + offsetHeight + kEdge_px < innerHeight ? button.bottom : button.top - offsetHeight;
  style.setProperty('--top', `${Math.max(kEdge_px, top)}px`);
  style.setProperty('--left', `${Math.min(button.left, innerWidth - offsetWidth - kEdge_px)}px`);
}

export function Dialog({
  title,
  class: name,
  bare = false,
  ignoresBackdrop,
  near,
  close,
  children,
}: DialogProps) {
  const element = useRef<HTMLDialogElement>(null);
  const titleId = useId();
  // The element on which the pointer went down. A click on the backdrop closes the dialog only if the pointer
  // also went down on the backdrop. Otherwise, dragging a text selection onto the backdrop would close the
  // dialog.
  const pressed = useRef<EventTarget | null>(null);
  useLayoutEffect(() => {
    const before = document.activeElement;
    const dialog = element.current;
    dialog?.showModal();
    if (dialog && near) placeNear(dialog, near);
    dialog?.querySelector<HTMLElement>('[data-first-focus]')?.focus();
    return () => {
      dialog?.close();
      // The previously focused element may have been removed meanwhile.
      if (before instanceof HTMLElement && before.isConnected) before.focus();
    };
  }, []);
  return (
    <dialog
      ref={element}
      class={name}
      {...(bare ? { 'aria-label': title } : { 'aria-labelledby': titleId })}
      onCancel={(event) => {
        event.preventDefault();
        close();
      }}
      onPointerDown={(event) => {
        pressed.current = event.target;
      }}
      onClick={(event) => {
        if (!ignoresBackdrop && event.target === element.current && pressed.current === element.current)
          close();
      }}
    >
      {!bare && (
        <div class="dialog-head">
          <h2 id={titleId}>{title}</h2>
          <button type="button" class="icon-button" aria-label="Close" onClick={close}>
            <CloseIcon />
          </button>
        </div>
      )}
      {children}
    </dialog>
  );
}

export interface ConfirmProps {
  readonly title: string;
  readonly text: string;
  readonly action: string;
  readonly confirm: () => void;
  readonly close: () => void;
}

export function ConfirmDialog({ title, text, action, confirm, close }: ConfirmProps) {
  return (
    <Dialog title={title} close={close}>
      <div class="dialog-body">
        <p>{text}</p>
        <div class="dialog-actions">
          <button type="button" class="button" onClick={close}>
            Cancel
          </button>
          <button
            type="button"
            class="button button-danger"
            data-first-focus
            onClick={() => {
              confirm();
              close();
            }}
          >
            {action}
          </button>
        </div>
      </div>
    </Dialog>
  );
}
