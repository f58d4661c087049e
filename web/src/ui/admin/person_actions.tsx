// The buttons with which an admin renames or erases a person, or changes how that person logs in. This file
// also contains the list of deleted accounts.
import { useState } from 'preact/hooks';
import { failure } from '../../model/common/outcomes';
import type { Admin, DeletedAccount, ManagedAccount } from '../../model/contract/accounts';
import type { Person } from '../../model/contract/common';
import { nameProblem, normalizeName } from '../account/account_validation';
import { FormDialog } from '../controls/action_form';
import { DialogButton } from '../controls/confirm_button';
import { Switch } from '../controls/form_controls';
import { Entry, PagedList } from '../controls/paged_list';
import { Field } from '../controls/text_field';
import { useView } from '../state/view_state';
import { dateTimeLabel } from '../text/time_format';
import { TypedConfirmation } from './typed_confirmation';

export interface PersonProps {
  readonly admin: Admin;
  readonly person: ManagedAccount;
  readonly changed: (change: Partial<ManagedAccount>) => void;
}

interface Closable {
  readonly close: () => void;
}

function RenameDialog({ admin, person, changed, close }: PersonProps & Closable) {
  const [typed, setTyped] = useState(person.name);
  const name = normalizeName(typed);
  const submit = async () => {
    const problem = nameProblem(name);
    return problem === null ? admin.rename(person, name) : failure('INVALID_NAME', problem);
  };
  return (
    <FormDialog
      title={`Rename ${person.name}`}
      action="Rename"
      isIncomplete={name === person.name}
      submit={submit}
      done={() => changed({ name })}
      close={close}
    >
      <p>
        The account keeps its messages and sessions, and logs in with the new name. Anyone can then take the
        old name. Mentions in earlier messages don't change.
      </p>
      <Field label="New name" name="new-name" autocomplete="off" first value={typed} change={setTyped} />
    </FormDialog>
  );
}

export function RenameButton(props: PersonProps) {
  return <DialogButton label="Rename…">{(close) => <RenameDialog {...props} close={close} />}</DialogButton>;
}

function LinkDialog({ admin, person, changed, close }: PersonProps & Closable) {
  const [typed, setTyped] = useState('');
  const ssoSubject = typed.trim();
  return (
    <FormDialog
      title={`Link ${person.name} to single sign-on`}
      action="Link"
      isIncomplete={ssoSubject === ''}
      submit={() => admin.setSsoIdentity(person, ssoSubject)}
      done={() => changed({ ssoSubject })}
      close={close}
    >
      <p>
        Anyone with this identity at the provider can then log in as {person.name}. If you don't know the
        subject,{' '}
        {person.hasSecondFactor
          ? 'ask them to log in and link the account themselves.'
          : 'create a reset link instead, with which they can link the account themselves.'}
      </p>
      <Field
        label="Subject"
        name="subject"
        autocomplete="off"
        hint="The person's ID at the provider (the “sub” claim). It usually isn't their name or email address."
        first
        value={typed}
        change={setTyped}
      />
    </FormDialog>
  );
}

export function LoginButtons(props: PersonProps) {
  const { admin, person, changed } = props;
  const hasProvider = Boolean(useView().app.access.chat.value?.ssoLabel);
  return (
    <>
      {person.hasSecondFactor && (
        <DialogButton label="Reset second factors…">
          {(close) => (
            <FormDialog
              title={`Reset ${person.name}'s second factors?`}
              action="Reset"
              isDangerous
              submit={() => admin.resetSecondFactors(person)}
              done={() => changed({ hasSecondFactor: false })}
              close={close}
            >
              <p>
                This removes their authenticator app, passkeys and recovery codes, and logs them out
                everywhere. First make sure that the request really comes from them.
              </p>
            </FormDialog>
          )}
        </DialogButton>
      )}
      {person.ssoSubject !== '' ? (
        <DialogButton label="Unlink single sign-on…">
          {(close) => (
            <FormDialog
              title={`Unlink ${person.name}?`}
              action="Unlink"
              isDangerous
              submit={() => admin.setSsoIdentity(person, '')}
              done={() => changed({ ssoSubject: '' })}
              close={close}
            >
              <p>
                This account is linked to the subject <code class="mono">{person.ssoSubject}</code>. Its
                sessions from single sign-on will end. Without a password, they'll need a reset link to log
                in.
              </p>
            </FormDialog>
          )}
        </DialogButton>
      ) : (
        hasProvider && (
          <DialogButton label="Link single sign-on…">
            {(close) => <LinkDialog {...props} close={close} />}
          </DialogButton>
        )
      )}
    </>
  );
}

interface EraseProps {
  readonly admin: Admin;
  readonly person: Person & { readonly erased?: boolean };
  readonly done: () => void;
}

function EraseDialog({ admin, person, ...dialog }: EraseProps & Closable) {
  const { name, erased = false } = person;
  const [withMessages, setWithMessages] = useState(erased);
  return (
    <TypedConfirmation
      {...dialog}
      title={erased ? `Erase the messages of ${name}?` : `Erase ${name}?`}
      expected={name}
      action="Erase permanently"
      submit={() => admin.erase(person, withMessages)}
    >
      {erased ? (
        <p>This erases their messages, reactions and files in all conversations.</p>
      ) : (
        <>
          <p>
            This deletes their account, their profile and the direct messages that they received. Their name
            is replaced with an anonymous one, except where someone wrote it in a message.
          </p>
          <Switch
            label="Also erase their messages, reactions and files"
            hint="Otherwise these stay, under the anonymous name."
            on={withMessages}
            change={setWithMessages}
          />
        </>
      )}
    </TypedConfirmation>
  );
}

export function EraseButton(props: EraseProps) {
  return (
    <DialogButton label={props.person.erased ? 'Erase messages…' : 'Erase…'}>
      {(close) => <EraseDialog {...props} close={close} />}
    </DialogButton>
  );
}

function stateOf({ erased, messagesErased }: DeletedAccount): string {
  if (!erased) return 'Deleted by its owner';
  return messagesErased ? 'Erased with messages' : 'Erased, messages kept';
}

export function DeletedAccounts({ admin }: { readonly admin: Admin }) {
  const [erasures, setErasures] = useState(0);
  return (
    <PagedList
      loadPage={(page) => admin.deletedAccounts(page)}
      deps={[erasures]}
      emptyText="No deleted accounts."
      row={(account) => (
        <Entry
          key={account.id}
          title={account.name}
          details={[
            stateOf(account),
            account.inProgress ? 'in progress' : '',
            account.createdAt && `joined ${dateTimeLabel(account.createdAt)}`,
          ]}
        >
          {!account.messagesErased && (
            <EraseButton admin={admin} person={account} done={() => setErasures(erasures + 1)} />
          )}
        </Entry>
      )}
    />
  );
}
