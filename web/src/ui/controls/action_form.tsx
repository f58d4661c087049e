// A form that runs one action, and shows its progress and its error.
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Outcome } from '../../model/contract/common';
import { Dialog } from './dialog';
import { ErrorNotice } from './form_controls';
import { useRefusalToClose } from './refusal_to_close';

interface ActionFormProps<T> {
  readonly action: string; // The label of the submit button.
  readonly isDangerous?: boolean;
  readonly isIncomplete?: boolean; // Disables the submit button.
  readonly submit: () => Promise<Outcome<T>>;
  readonly done: (value: T) => void;
  readonly cancel?: () => void;
  readonly status?: string | false; // Shown beside the buttons.
  readonly children: ComponentChildren;
}

// If the children include a Field with the prop `first`, that Field takes the focus when the form appears and
// after an error.
export function ActionForm<T>({
  action,
  isDangerous = false,
  isIncomplete = false,
  submit,
  done,
  cancel,
  status,
  children,
}: ActionFormProps<T>) {
  const form = useRef<HTMLFormElement>(null);
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState<string>();
  // While the action runs, a form with a Cancel button keeps its dialog open. A form without that button is
  // only one part of a larger view, which the user may still close.
  const { refuse, refusalNotice } = useRefusalToClose(isBusy && cancel !== undefined);
  const focus = (): void => {
    const field = form.current?.querySelector<HTMLInputElement>('input[data-first-focus]');
    field?.focus();
    field?.select();
  };
  useLayoutEffect(focus, []);
  const run = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (isBusy) return;
    setBusy(true);
    setProblem(undefined);
    const outcome = await submit();
    setBusy(false);
    if (outcome.ok) {
      done(outcome.value);
    } else {
      setProblem(outcome.message);
      focus();
    }
  };
  return (
    <form ref={form} class="stack" onSubmit={(event) => void run(event)}>
      {children}
      <ErrorNotice text={problem} />
      {refusalNotice}
      <div class="dialog-actions">
        {status !== undefined && <p role="status">{status}</p>}
        {cancel && (
          <button type="button" class="button" onClick={refuse ?? cancel}>
            Cancel
          </button>
        )}
        <button
          type="submit"
          class={isDangerous ? 'button button-danger' : 'button button-main'}
          disabled={isIncomplete}
          aria-disabled={isBusy}
        >
          {isBusy ? 'Please wait…' : action}
        </button>
      </div>
    </form>
  );
}

// A dialog that consists of one form, and closes when the action has succeeded.
export function FormDialog<T>({
  title,
  close,
  done,
  ...form
}: ActionFormProps<T> & { readonly title: string; readonly close: () => void }) {
  return (
    <Dialog title={title} close={close}>
      <div class="dialog-body">
        <ActionForm
          {...form}
          cancel={close}
          done={(value) => {
            close();
            done(value);
          }}
        />
      </div>
    </Dialog>
  );
}
