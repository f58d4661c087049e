// The admin's "People" tab: all accounts, and the actions on each.
import { useLayoutEffect, useState } from 'preact/hooks';
import type { Admin, ManagedAccount, NewLink, AccountStatus } from '../../model/contract/accounts';
import { Sessions } from '../account/session_list';
import { Avatar, Name } from '../controls/avatar';
import { ConfirmDialog } from '../controls/dialog';
import { ErrorNotice, SmallButton } from '../controls/form_controls';
import { BackIcon } from '../controls/icons';
import { PagedList } from '../controls/paged_list';
import { Field } from '../controls/text_field';
import { useAction } from '../state/query_hooks';
import { useView } from '../state/view_state';
import { CreatedLink } from './invitations_tab';

interface PersonProps {
  readonly admin: Admin;
  readonly person: ManagedAccount;
}

function AccountActions({
  admin,
  person,
  changed,
}: PersonProps & { readonly changed: (status: AccountStatus) => void }) {
  const { name, status } = person;
  const { run, problem } = useAction();
  const [createdLink, setCreatedLink] = useState<NewLink>();
  const [confirming, setConfirming] = useState<AccountStatus>();
  const set = (to: AccountStatus): void => {
    run(
      () => admin.setStatus(person, to),
      () => {
        changed(to);
        setCreatedLink(undefined);
      },
    );
  };
  const question =
    confirming === 'admin'
      ? {
          title: `Make ${name} an admin?`,
          text: 'Admins can invite people, reset passwords and disable any account, including yours.',
          action: 'Make admin',
        }
      : {
          title: `Disable ${name}?`,
          text: "They'll be logged out everywhere and can't log in until the account is enabled again. Their messages are kept.",
          action: 'Disable',
        };
  return (
    <div class="section entry-actions">
      <div class="buttons">
        {status !== 'disabled' && (
          <>
            <SmallButton click={() => run(() => admin.resetLink(person), setCreatedLink)}>
              Create reset link
            </SmallButton>
            <SmallButton
              click={() => {
                if (status === 'admin') set('member');
                else setConfirming('admin');
              }}
            >
              {status === 'admin' ? 'Make member' : 'Make admin…'}
            </SmallButton>
          </>
        )}
        <SmallButton
          click={() => {
            if (status === 'disabled') set('member');
            else setConfirming('disabled');
          }}
        >
          {status === 'disabled' ? 'Enable' : 'Disable…'}
        </SmallButton>
      </div>
      <ErrorNotice text={problem} />
      {createdLink && <CreatedLink link={createdLink} />}
      <h3>Active sessions</h3>
      <Sessions key={status} of={person} />
      {confirming && (
        <ConfirmDialog {...question} confirm={() => set(confirming)} close={() => setConfirming(undefined)} />
      )}
    </div>
  );
}

function PersonRow({ admin, person }: PersonProps) {
  const isSelf = useView().isSelf(person.name);
  const [isOpen, setOpen] = useState(false);
  // The row keeps its own copy of the account's status and updates it after a change, because reloading the
  // list would discard the pages loaded so far.
  const [status, setStatus] = useState(person.status);
  useLayoutEffect(() => {
    setStatus(person.status);
  }, [person]);
  return (
    <li>
      <button type="button" class="entry" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        <Avatar name={person.name} id={person.id} size={32} gone={status === 'disabled'} />
        <span class="who-name">
          <Name name={person.name} id={person.id} />
          {isSelf && <span class="row-self"> (you)</span>}
        </span>
        {status !== 'member' && <span class="tag">{status === 'admin' ? 'Admin' : 'Disabled'}</span>}
        <BackIcon />
      </button>
      {isOpen &&
        (isSelf ? (
          <p class="entry-actions">
            Manage your password and sessions in Settings. Only another admin can remove your admin role.
          </p>
        ) : person.bot ? (
          <p class="entry-actions">This account is a bot. Manage it in the Bots tab.</p>
        ) : (
          <AccountActions admin={admin} person={{ ...person, status }} changed={setStatus} />
        ))}
    </li>
  );
}

export function People({ admin }: { readonly admin: Admin }) {
  const [typed, setTyped] = useState('');
  return (
    <section class="section">
      <Field label="Search people" name="search" autocomplete="off" value={typed} change={setTyped} />
      <PagedList
        loadPage={(page) => admin.people(typed, page)}
        deps={[typed]}
        emptyText="No matching people."
        row={(person) => <PersonRow key={person.id} admin={admin} person={person} />}
      />
    </section>
  );
}
