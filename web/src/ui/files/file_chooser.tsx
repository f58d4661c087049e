// The ways to attach a file: the file picker, the camera, drag and drop, and pasting.
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

type OnFiles = (files: File[]) => void;

interface FileChooserProps {
  readonly multiple?: boolean;
  readonly accept?: string;
  readonly capture?: 'environment';
  readonly onFiles: OnFiles;
  readonly button: (open: () => void) => ComponentChildren;
}

export function FileChooser({ onFiles, button, ...inputProps }: FileChooserProps) {
  const input = useRef<HTMLInputElement>(null);
  const chosen = (field: HTMLInputElement): void => {
    onFiles([...(field.files ?? [])]);
    field.value = ''; // Otherwise choosing the same file again would fire no event.
  };
  return (
    <>
      {button(() => input.current?.click())}
      <input
        ref={input}
        type="file"
        hidden
        {...inputProps}
        onChange={({ currentTarget }) => chosen(currentTarget)}
      />
    </>
  );
}

// Returns the event's files, or undefined if it has none. Also returns undefined for a paste that has both
// HTML and plain text besides its files. When the user copies text in an office program, that program also
// puts a picture of the text on the clipboard, and the picture must not become an attachment.
export function filesOf(event: ClipboardEvent | DragEvent): File[] | undefined {
  const data = 'dataTransfer' in event ? event.dataTransfer : event.clipboardData;
  if (!data?.types.includes('Files')) return undefined;
  return event.type === 'paste' && data.types.includes('text/html') && data.types.includes('text/plain')
    ? undefined
    : [...data.files];
}

// Whether a drop or paste event belongs to the composer that contains `marker`. Events inside the thread's
// panel belong to the thread's composer, and other events to the conversation's composer. While the panel
// hides the conversation, all events belong to the thread's composer.
function isFor(marker: Element | null, { target }: Event): boolean {
  const panel = document.querySelector('.thread-panel');
  const isForThread =
    panel !== null &&
    ((target instanceof Node && panel.contains(target)) ||
      document.querySelector('.conversation')?.clientWidth === 0);
  return isForThread === (panel?.contains(marker) ?? false);
}

// Accepts dropped and pasted files anywhere in the window, unless a dialog is open. While a thread's panel is open,
// isFor() decides which composer gets the files.
export function DropZone({ peer, onFiles }: { readonly peer: string; readonly onFiles: OnFiles }) {
  const [isOver, setOver] = useState(false);
  const zone = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const lifetime = new AbortController();
    const handle = (event: ClipboardEvent | DragEvent): void => {
      const files = filesOf(event);
      if (!files || document.querySelector('dialog:modal')) return;
      if (!isFor(zone.current, event)) {
        setOver(false);
        return;
      }
      event.preventDefault();
      setOver(event.type === 'dragover' || ('relatedTarget' in event && event.relatedTarget !== null));
      if (event.type === 'drop' || event.type === 'paste') onFiles(files);
    };
    for (const type of ['paste', 'dragover', 'dragleave', 'drop'] as const)
      document.addEventListener(type, handle, { signal: lifetime.signal, capture: true });
    return () => {
      lifetime.abort();
    };
  }, [onFiles]);
  return (
    <div ref={zone} class={isOver ? 'drop-zone' : undefined} hidden={!isOver}>
      {isOver && (
        <p>
          Drop files to share them with <bdi>{peer}</bdi>
        </p>
      )}
    </div>
  );
}
