// The dialog that moves a conversation to the first message of a day.
import { batch } from '@preact/signals';
import { useState } from 'preact/hooks';
import type { Timeline } from '../../model/contract/messages';
import { Dialog } from '../controls/dialog';
import { ErrorNotice, SmallButton } from '../controls/form_controls';
import { useAction } from '../state/query_hooks';
import { useView } from '../state/view_state';

const kShortcuts = [
  ['Today', 0],
  ['Yesterday', 1],
  ['A week ago', 7],
  ['A month ago', 30],
] as const;

function startOfDay(daysAgo: number): Date {
  const now = new Date();
  return new Date(now.getFullYear(), now.getMonth(), now.getDate() - daysAgo);
}

// The value of a date field, such as "2026-12-25", for the local calendar day.
const fieldValueOf = (day: Date): string =>
  new Date(Date.UTC(day.getFullYear(), day.getMonth(), day.getDate())).toISOString().slice(0, 10);

export function JumpToDate({ timeline, close }: { readonly timeline: Timeline; readonly close: () => void }) {
  const view = useView();
  const { run, problem } = useAction();
  const today = fieldValueOf(new Date());
  const [typed, setTyped] = useState(today);
  const jump = (time: Date): void =>
    run(
      () => timeline.jumpToDate(new Date(Math.max(0, time.getTime()))),
      (id) => {
        batch(() => {
          close();
          view.jumpIsActivity.value = false;
          view.jumpTarget.value = id;
        });
      },
    );
  return (
    <Dialog title="Jump to date" class="date-dialog" close={close}>
      <form
        class="dialog-body"
        onSubmit={(event) => {
          event.preventDefault();
          jump(new Date(`${typed}T00:00`));
        }}
      >
        <div class="date-shortcuts">
          {kShortcuts.map(([label, daysAgo]) => (
            <SmallButton click={() => jump(startOfDay(daysAgo))}>{label}</SmallButton>
          ))}
          <SmallButton click={() => jump(new Date(0))}>The beginning</SmallButton>
        </div>
        <div class="field">
          <label for="jump-date">Date</label>
          <input
            id="jump-date"
            type="date"
            required
            max={today}
            value={typed}
            data-first-focus
            onInput={(event) => setTyped(event.currentTarget.value)}
          />
        </div>
        <ErrorNotice text={problem} />
        <div class="dialog-actions">
          <button type="submit" class="button button-main">
            Jump
          </button>
        </div>
      </form>
    </Dialog>
  );
}
