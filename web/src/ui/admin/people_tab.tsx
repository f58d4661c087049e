// The admin's "People" tab: all accounts, and the actions on each.
import { useLayoutEffect, useState } from 'preact/hooks';
import type { Admin, Member, NewLink, Standing } from '../../model/contract/accounts';
import { Listing } from '../controls/paged_list';
import { useAction } from '../state/query_hooks';
import { Avatar, Name } from '../controls/avatar';
import { Problem, SmallButton } from '../controls/form_controls';
import { ConfirmDialog } from '../controls/dialog';
import { Field } from '../controls/text_field';
import { BackIcon } from '../controls/icons';
import { MadeLink } from './invitations_tab';
import { Sessions } from '../account/session_list';
import { useView } from '../state/view_state';

interface PersonProps { readonly admin: Admin; readonly person: Member }

function Powers({ admin, person, changed }: PersonProps & { readonly changed: (standing: Standing) => void }) {
  const { name, standing } = person;
  const { run, problem } = useAction();
  const [made, setMade] = useState<NewLink>();
  const [asked, setAsked] = useState<Standing>();
  const set = (to: Standing): void => { run(() => admin.setStanding(person, to), () => { changed(to); setMade(undefined); }); };
  const question = asked === 'admin'
    ? { title: `Make ${name} an admin?`, text: 'Admins can invite people, reset passwords and disable any account, including yours.', action: 'Make admin' }
    : { title: `Disable ${name}?`, text: "They'll be logged out everywhere and can't log in until the account is enabled again. Their messages are kept.", action: 'Disable' };
  return (
    <div class="section entry-actions">
      <div class="buttons">
        {standing !== 'disabled' && (
          <>
            <SmallButton click={() => { run(() => admin.resetLink(person), setMade); }}>Create reset link</SmallButton>
            <SmallButton click={() => { if (standing === 'admin') set('member'); else setAsked('admin'); }}>{standing === 'admin' ? 'Make member' : 'Make admin…'}</SmallButton>
          </>
        )}
        <SmallButton click={() => { if (standing === 'disabled') set('member'); else setAsked('disabled'); }}>{standing === 'disabled' ? 'Enable' : 'Disable…'}</SmallButton>
      </div>
      <Problem text={problem} />
      {made && <MadeLink link={made} />}
      <h3>Active sessions</h3>
      <Sessions key={standing} of={person} />
      {asked && <ConfirmDialog {...question} confirm={() => { set(asked); }} close={() => { setAsked(undefined); }} />}
    </div>
  );
}

function PersonRow({ admin, person }: PersonProps) {
  const isSelf = useView().isSelf(person.name);
  const [isOpen, setOpen] = useState(false);
  // Updated locally, because reloading the list would discard the pages loaded so far.
  const [standing, setStanding] = useState(person.standing);
  useLayoutEffect(() => { setStanding(person.standing); }, [person]);
  return (
    <li>
      <button type="button" class="entry" aria-expanded={isOpen} onClick={() => { setOpen(!isOpen); }}>
        <Avatar name={person.name} id={person.id} size={32} gone={standing === 'disabled'} />
        <span class="who-name"><Name name={person.name} id={person.id} />{isSelf && <span class="row-self"> (you)</span>}</span>
        {standing !== 'member' && <span class="tag">{standing === 'admin' ? 'Admin' : 'Disabled'}</span>}
        <BackIcon />
      </button>
      {isOpen && (isSelf
        ? <p class="entry-actions">Manage your password and sessions in Settings. Only another admin can remove your admin role.</p>
        : <Powers admin={admin} person={{ ...person, standing }} changed={setStanding} />)}
    </li>
  );
}

export function People({ admin }: { readonly admin: Admin }) {
  const [typed, setTyped] = useState('');
  return (
    <section class="section">
      <Field label="Search people" name="search" autocomplete="off" value={typed} change={setTyped} />
      <Listing ask={(page) => admin.people(typed, page)} about={[typed]} none="No matching people." row={(person) => <PersonRow key={person.id} admin={admin} person={person} />} />
    </section>
  );
}
