// The help dialog: keyboard shortcuts, formatting, and the meaning of the delivery icons.
import type { Mark } from '../model/contract/messages';
import { Dialog } from './controls/dialog';
import { MarkDrawing } from './controls/icons';
import { kCommandKey } from './controls/keyboard';
import { markMeaning } from './text/labels';
import { useView } from './state/view_state';

const keys: readonly { readonly keys: readonly string[]; readonly does: string }[] = [
  { keys: [kCommandKey, 'K'], does: 'Go to a room or a person' },
  { keys: [kCommandKey, 'Shift', 'F'], does: 'Search messages' },
  { keys: ['Alt', 'Shift', '↑'], does: 'Previous unread conversation' },
  { keys: ['Alt', 'Shift', '↓'], does: 'Next unread conversation' },
  { keys: ['Enter'], does: 'Send' },
  { keys: ['Shift', 'Enter'], does: 'New line' },
  { keys: ['Ctrl', 'Enter'], does: 'Send from a tablet, where Enter makes a new line' },
  { keys: ['↑'], does: 'Edit your last message, while you have typed nothing' },
  { keys: ['↑', '↓'], does: 'Go from message to message; Tab reaches the buttons of one' },
  { keys: [kCommandKey, 'V'], does: 'Attach a copied screenshot or file' },
  { keys: ['←', '→'], does: 'Go from picture to picture, while one is open' },
  { keys: ['Esc'], does: 'Close what is open, or go to the newest message' },
  { keys: ['?'], does: 'This help' },
];
const formats: readonly (readonly [typed: string, gives: string])[] = [
  ['*word*', 'Italic'],
  ['**word**', 'Bold'],
  ['`word`', 'Code, exactly as typed'],
  ['```', 'On a line before and a line after a block of code'],
  ['- item\n1. item', 'A list, from two lines on'],
  ['@name\n@all', 'In a room: notifies this member, or from an owner everybody'],
  ['> words', 'A quote'],
  ['[name](https://…)', 'A link, shown with where it leads'],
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
          <h3>Keys</h3>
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
          <h3>Marks on your messages</h3>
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
