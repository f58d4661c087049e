// The admin's "People" tab: all accounts, and the actions on each.
import { useLayoutEffect, useState } from 'preact/hooks';
import type { Admin, ManagedAccount, NewLink, AccountStatus } from '../../model/contract/accounts';
import { Sessions } from '../account/session_list';
import { Avatar, Name } from '../controls/avatar';
import { ConfirmDialog } from '../controls/dialog';
import { ErrorNotice, SmallButton, Switch } from '../controls/form_controls';
import { BackIcon } from '../controls/icons';
import { PagedList } from '../controls/paged_list';
import { Field } from '../controls/text_field';
import { useAction } from '../state/query_hooks';
import { useTeam } from '../state/team_context';
import { CreatedLink } from './invitations_tab';
import { DeletedAccounts, EraseButton, LoginButtons, RenameButton, type PersonProps } from './person_actions';

const questionFor = (name: string, status: AccountStatus) =>
  status === 'admin'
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

function AccountActions({ erased, ...props }: PersonProps & { readonly erased: () => void }) {
  const { admin, person, changed } = props;
  const { name, status } = person;
  const { run, problem } = useAction();
  const [createdLink, setCreatedLink] = useState<NewLink>();
  const [confirming, setConfirming] = useState<AccountStatus>();
  const set = (to: AccountStatus): void => {
    run(
      () => admin.setStatus(person, to),
      () => {
        changed({ status: to });
        setCreatedLink(undefined);
      },
    );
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
        <RenameButton {...props} />
        <LoginButtons {...props} />
        <EraseButton admin={admin} person={person} done={erased} />
      </div>
      <ErrorNotice text={problem} />
      {createdLink && <CreatedLink link={createdLink} />}
      <h3>Active sessions</h3>
      <Sessions key={[status, person.hasSecondFactor, person.ssoSubject].join()} of={person} />
      {confirming && (
        <ConfirmDialog
          {...questionFor(name, confirming)}
          confirm={() => set(confirming)}
          close={() => setConfirming(undefined)}
        />
      )}
    </div>
  );
}

function PersonRow({ admin, listed }: { readonly admin: Admin; readonly listed: ManagedAccount }) {
  const isSelf = useTeam().me === listed.id;
  const [isOpen, setOpen] = useState(false);
  const [isErased, setErased] = useState(false);
  // The row keeps its own copy of the account and updates it after a change, because reloading the list would
  // discard the pages loaded so far.
  const [person, setPerson] = useState(listed);
  useLayoutEffect(() => setPerson(listed), [listed]);
  const { status } = person;
  const props: PersonProps = {
    admin,
    person,
    changed: (change) => setPerson((before) => ({ ...before, ...change })),
  };
  if (isErased)
    return (
      <li class="entry">
        <p role="status">{person.name} has been erased.</p>
      </li>
    );
  return (
    <li>
      <button type="button" class="entry" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        <Avatar name={person.name} id={person.id} size={32} gone={status === 'disabled'} />
        <span class="title-row-text">
          <Name name={person.name} id={person.id} />
          {isSelf && <span class="row-self"> (you)</span>}
        </span>
        {person.ssoSubject !== '' && (
          <span class="tag" title="Single sign-on">
            SSO
          </span>
        )}
        {person.hasSecondFactor && (
          <span class="tag" title="Two-factor authentication">
            2FA
          </span>
        )}
        {status !== 'member' && <span class="tag">{status === 'admin' ? 'Admin' : 'Disabled'}</span>}
        <BackIcon />
      </button>
      {isOpen &&
        (isSelf || person.bot ? (
          <div class="section entry-actions">
            <p>
              {isSelf
                ? 'Manage your password and sessions in Settings. To give up your admin role, ask another admin.'
                : 'This account is a bot. Manage it in the Bots tab.'}
            </p>
            <div class="buttons">
              <RenameButton {...props} />
            </div>
          </div>
        ) : (
          <AccountActions {...props} erased={() => setErased(true)} />
        ))}
    </li>
  );
}

export function People({ admin }: { readonly admin: Admin }) {
  const [typed, setTyped] = useState('');
  const [showsDeleted, setShowsDeleted] = useState(false);
  return (
    <section class="section">
      <Switch label="Show deleted accounts" on={showsDeleted} change={setShowsDeleted} />
      {showsDeleted ? (
        <DeletedAccounts admin={admin} />
      ) : (
        <>
          <Field label="Search people" name="search" autocomplete="off" value={typed} change={setTyped} />
          <PagedList
            loadPage={(page) => admin.people(typed, page)}
            deps={[typed]}
            emptyText="No matching people."
            row={(person) => <PersonRow key={person.id} admin={admin} listed={person} />}
          />
        </>
      )}
    </section>
  );
}
