// The help dialog: keyboard shortcuts, formatting, and the meaning of the delivery icons.
import type { Mark } from '../model/contract/messages';
import { Dialog } from './controls/dialog';
import { MarkDrawing } from './controls/icons';
import { kCommandKey } from './controls/keyboard';
import { markMeaning } from './text/labels';
import { useView } from './state/view_state';

const keys: readonly { readonly keys: readonly string[]; readonly does: string }[] = [
  { keys: [kCommandKey, 'K'], does: 'Jump to a room or person' },
  { keys: [kCommandKey, 'Shift', 'F'], does: 'Search messages' },
  { keys: ['Alt', 'Shift', '↑'], does: 'Previous unread conversation' },
  { keys: ['Alt', 'Shift', '↓'], does: 'Next unread conversation' },
  { keys: ['Enter'], does: 'Send' },
  { keys: ['Shift', 'Enter'], does: 'New line' },
  { keys: ['Ctrl', 'Enter'], does: 'Send on a tablet, where Enter adds a new line' },
  { keys: ['↑'], does: 'Edit your last message (when the message box is empty)' },
  { keys: ['↑', '↓'], does: 'Move between messages, then press Tab for their buttons' },
  { keys: [kCommandKey, 'V'], does: 'Attach a copied screenshot or file' },
  { keys: ['←', '→'], does: 'Previous or next picture in the viewer' },
  { keys: ['Esc'], does: 'Close a dialog, or jump to the newest message' },
  { keys: ['?'], does: 'Show this help' },
];
const formats: readonly (readonly [typed: string, gives: string])[] = [
  ['*word*', 'Italic'],
  ['**word**', 'Bold'],
  ['`word`', 'Inline code'],
  ['```', 'Code block (put this on the lines before and after it)'],
  ['- item\n1. item', 'List (two or more lines)'],
  ['@name\n@all', 'Mention a room member, or everyone (owners only)'],
  ['> words', 'Quote'],
  ['[name](https://…)', 'Link (its domain is shown too)'],
];
const marks: readonly Mark[] = ['queued', 'committed', 'read', 'failed'];

export function Help() {
  const view = useView();
  return (
    <Dialog title="Help" close={() => { view.dialog.value = null; }}>
      <div class="dialog-body" tabIndex={0} role="group" aria-label="Help">
        <section class="section with-touch">
          <h3>Messages</h3>
          <p>Tap a message, then the three dots, to react, reply, edit, pin or delete.</p>
        </section>
        <section class="section with-keys">
          <h3>Keyboard shortcuts</h3>
          <dl class="keys">
            {keys.map((entry) => (
              <>
                <dt>{entry.keys.map((key) => <kbd class="kbd" key={key}>{key}</kbd>)}</dt>
                <dd>{entry.does}</dd>
              </>
            ))}
          </dl>
        </section>
        <section class="section">
          <h3>Formatting</h3>
          <dl class="keys">{formats.map(([typed, gives]) => <><dt class="mono">{typed}</dt><dd>{gives}</dd></>)}</dl>
        </section>
        <section class="section">
          <h3>Message status</h3>
          <dl class="legend">
            {marks.map((mark) => (
              <>
                <dt><span class={`mark mark-${mark}`}><MarkDrawing mark={mark} /></span></dt>
                <dd>{markMeaning(mark)}</dd>
              </>
            ))}
          </dl>
        </section>
      </div>
    </Dialog>
  );
}
