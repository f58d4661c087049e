// The help dialog: keyboard shortcuts, formatting, and the meaning of the delivery icons.
import type { DeliveryStatus } from '../model/contract/messages';
import { Dialog } from './controls/dialog';
import { StatusIcon } from './controls/icons';
import { kCommandKey } from './controls/keyboard';
import { useView } from './state/view_state';
import { statusDescription } from './text/labels';

const keys: readonly { readonly keys: readonly string[]; readonly description: string }[] = [
  { keys: [kCommandKey, 'K'], description: 'Jump to a room or person' },
  { keys: [kCommandKey, 'Shift', 'F'], description: 'Search messages' },
  { keys: ['Alt', 'Shift', '↑'], description: 'Previous unread conversation' },
  { keys: ['Alt', 'Shift', '↓'], description: 'Next unread conversation' },
  { keys: ['Enter'], description: 'Send' },
  { keys: ['Shift', 'Enter'], description: 'New line' },
  { keys: ['Ctrl', 'Enter'], description: 'Send on a tablet, where Enter adds a new line' },
  { keys: ['↑'], description: 'Edit your last message (when the message box is empty)' },
  { keys: ['↑', '↓'], description: 'Move between messages, then press Tab for their buttons' },
  { keys: [kCommandKey, 'V'], description: 'Attach a copied screenshot or file' },
  { keys: ['←', '→'], description: 'Previous or next picture in the viewer' },
  { keys: ['Esc'], description: 'Close a dialog, or jump to the newest message' },
  { keys: ['?'], description: 'Show this help' },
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
const statuses: readonly DeliveryStatus[] = ['queued', 'committed', 'read', 'failed'];

export function HelpDialog() {
  const view = useView();
  return (
    <Dialog
      title="Help"
      close={() => {
        view.dialog.value = null;
      }}
    >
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
                <dt>
                  {entry.keys.map((key) => (
                    <kbd class="kbd" key={key}>
                      {key}
                    </kbd>
                  ))}
                </dt>
                <dd>{entry.description}</dd>
              </>
            ))}
          </dl>
        </section>
        <section class="section">
          <h3>Formatting</h3>
          <dl class="keys">
            {formats.map(([typed, description]) => (
              <>
                <dt class="mono">{typed}</dt>
                <dd>{description}</dd>
              </>
            ))}
          </dl>
        </section>
        <section class="section">
          <h3>Message status</h3>
          <dl class="legend">
            {statuses.map((status) => (
              <>
                <dt>
                  <span class={`mark mark-${status}`}>
                    <StatusIcon status={status} />
                  </span>
                </dt>
                <dd>{statusDescription(status)}</dd>
              </>
            ))}
          </dl>
        </section>
      </div>
    </Dialog>
  );
}
