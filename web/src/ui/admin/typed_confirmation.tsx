// Asks an admin to confirm an action that destroys data. The admin must type the name of the action's target,
// so that a stray click or key press cannot start the action.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { Outcome } from '../../model/contract/common';
import { normalizeName } from '../account/account_validation';
import { FormDialog } from '../controls/action_form';
import { Field } from '../controls/text_field';

interface TypedConfirmationProps {
  readonly title: string;
  readonly expected: string;
  readonly action: string;
  readonly submit: () => Promise<Outcome>;
  readonly done: () => void;
  readonly close: () => void;
  readonly children: ComponentChildren;
}

export function TypedConfirmation({ expected, children, ...dialog }: TypedConfirmationProps) {
  const [typed, setTyped] = useState('');
  return (
    <FormDialog {...dialog} isDangerous isIncomplete={normalizeName(typed) !== normalizeName(expected)}>
      {children}
      <p>
        <strong>You can't undo this.</strong> Existing backups and exports keep their copies.
      </p>
      <Field
        label={`To confirm, type “${expected}”`}
        name="confirmation"
        autocomplete="off"
        first
        value={typed}
        change={setTyped}
      />
    </FormDialog>
  );
}
