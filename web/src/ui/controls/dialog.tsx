// A modal dialog built on the native <dialog> element, which traps the focus and makes the rest of the page
// inert. The focus is restored when the dialog closes.
import { createContext, type ComponentChildren } from 'preact';
import { useContext, useId, useLayoutEffect, useRef } from 'preact/hooks';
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

// Returns the focused element, followed by its focusable ancestors from the innermost to the outermost.
function focusedAndAncestors(): HTMLElement[] {
  const elements: HTMLElement[] = [];
  let element = document.activeElement;
  while (element instanceof HTMLElement) {
    elements.push(element);
    element = element.parentElement?.closest('[tabindex], dialog') ?? null;
  }
  return elements;
}

// Holds the function that a dialog calls instead of closing, if there is such a function.
interface CloseOverride {
  current: (() => void) | undefined;
}

const InsteadOfClosing = createContext<CloseOverride | undefined>(undefined);

// Has one entry for each open dialog. The last entry belongs to the topmost dialog.
let openDialogs: readonly CloseOverride[] = [];

// Keeps the surrounding dialog open while the calling component is shown and `warn` is defined. Escape and the Close
// button call `warn` instead of closing the dialog. Does nothing outside a dialog.
export function useKeepDialogOpen(warn: (() => void) | undefined): void {
  const insteadOfClosing = useContext(InsteadOfClosing);
  useLayoutEffect(() => {
    if (!insteadOfClosing || !warn) return undefined;
    // Browsers let a page cancel the dialog's `cancel` event only once in a row, so cancel the key press itself.
    const onKeyDown = (event: KeyboardEvent): void => {
      // The app's shortcuts, such as Ctrl-K, would replace the dialog. The browser's own shortcuts still work.
      if (event.ctrlKey || event.metaKey) event.stopPropagation();
      // Escape must still close another dialog that has opened on top of this dialog.
      if (event.key !== 'Escape' || openDialogs.at(-1) !== insteadOfClosing) return;
      event.preventDefault();
      warn();
    };
    insteadOfClosing.current = warn;
    document.addEventListener('keydown', onKeyDown, { capture: true });
    return () => {
      insteadOfClosing.current = undefined;
      document.removeEventListener('keydown', onKeyDown, { capture: true });
    };
  }, [insteadOfClosing, warn]);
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
  const insteadOfClosing = useRef<() => void>(undefined);
  const requestClose = (): void => (insteadOfClosing.current ?? close)();
  useLayoutEffect(() => {
    const [before, ...ancestors] = focusedAndAncestors();
    const dialog = element.current;
    dialog?.showModal();
    openDialogs = [...openDialogs, insteadOfClosing];
    if (dialog && near) placeNear(dialog, near);
    dialog?.querySelector<HTMLElement>('[data-first-focus]')?.focus();
    return () => {
      openDialogs = openDialogs.filter((each) => each !== insteadOfClosing);
      dialog?.close();
      // The previously focused element may have been removed meanwhile, for example together with a deleted message.
      if (before?.isConnected) before.focus();
      else ancestors.find(({ isConnected }) => isConnected)?.focus({ preventScroll: true });
    };
  }, []);
  return (
    <dialog
      ref={element}
      class={name}
      {...(bare ? { 'aria-label': title } : { 'aria-labelledby': titleId })}
      onCancel={(event) => {
        // A file input also fires `cancel` when the user dismisses its picker, and that event bubbles.
        if (event.target !== element.current) return;
        event.preventDefault();
        requestClose();
      }}
      // A repeated Back gesture on Android closes a dialog although the `cancel` event was canceled.
      onClose={() => {
        if (insteadOfClosing.current) element.current?.showModal();
      }}
      onPointerDown={(event) => {
        pressed.current = event.target;
      }}
      onClick={(event) => {
        if (!ignoresBackdrop && event.target === element.current && pressed.current === element.current)
          requestClose();
      }}
    >
      {!bare && (
        <div class="dialog-head">
          <h2 id={titleId}>{title}</h2>
          <button type="button" class="icon-button" aria-label="Close" onClick={requestClose}>
            <CloseIcon />
          </button>
        </div>
      )}
      <InsteadOfClosing.Provider value={insteadOfClosing}>{children}</InsteadOfClosing.Provider>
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
