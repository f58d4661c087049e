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
  { keys: [kCommandKey, 'Shift', 'M'], description: 'Open Activity' },
  { keys: ['Alt', 'Shift', '↑'], description: 'Previous unread conversation' },
  { keys: ['Alt', 'Shift', '↓'], description: 'Next unread conversation' },
  { keys: ['Enter'], description: 'Send (inside a code block: new line)' },
  { keys: ['Shift', 'Enter'], description: 'New line' },
  { keys: ['Ctrl', 'Enter'], description: 'Send where Enter adds a new line, such as on a tablet' },
  { keys: ['↑'], description: 'Edit your last message (when the message box is empty)' },
  { keys: ['↑', '↓'], description: 'Move between messages, then press Tab for their buttons' },
  { keys: [kCommandKey, 'V'], description: 'Attach a copied screenshot or file' },
  { keys: ['←', '→'], description: 'Previous or next picture in the viewer' },
  { keys: ['Esc'], description: 'Close a dialog or a thread, or jump to the newest message' },
  { keys: ['?'], description: 'Show this help' },
];
const formats: readonly (readonly [typed: string, gives: string])[] = [
  ['*word*', 'Italic'],
  ['**word**', 'Bold'],
  ['~~word~~', 'Strikethrough'],
  ['`word`', 'Inline code'],
  ['```python\ncode\n```', 'Code block (the language is optional)'],
  ['- item\n1. item', 'List'],
  ['> words', 'Quote'],
  ['## words', 'Heading'],
  ['| a | b |\n|---|---|\n| 1 | 2 |', 'Table (or paste cells from a spreadsheet)'],
  ['[name](https://…)', 'Link (its domain is shown too)'],
  [':tada:', 'Emoji'],
  ['#room', 'Link to a room'],
  ['@name', 'Mention a room member'],
  ['@here', 'Mention the members who are online'],
  ['@all', 'Mention everyone (in a room, only its owners and admins)'],
];
const statuses: readonly DeliveryStatus[] = ['queued', 'committed', 'read', 'failed'];

function Basics() {
  return (
    <>
      <section class="section touch-only">
        <h3>Messages</h3>
        <p>
          Press and hold a message to react, start a thread, edit, save or delete. Swipe a message to reply to
          it.
        </p>
      </section>
      <section class="section">
        <h3>Keeping up</h3>
        <p>
          Activity collects your mentions, the replies to you, the threads that you follow, and your unread
          direct messages. The bell above a conversation sets which of its messages notify you. A message's
          menu lets you copy its link, mark it as unread, or save it for later.
        </p>
      </section>
    </>
  );
}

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
        <Basics />
        <section class="section keyboard-only">
          <h3>Keyboard shortcuts</h3>
          <dl class="key-list">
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
          <dl class="key-list">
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
        <a class="field-hint" href="licenses.txt" target="_blank" rel="noopener">
          Third-party licenses
        </a>
      </div>
    </Dialog>
  );
}
