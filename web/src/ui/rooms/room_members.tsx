// A room's member list, and the dialog for adding members.
import { useState } from 'preact/hooks';
import type { Person } from '../../model/contract/common';
import { kMaxAddedAtOnce, type MemberChange, type Room, type RoomMember } from '../../model/contract/team';
import { InviteHint } from '../account/onboarding';
import { Avatar, Name } from '../controls/avatar';
import { Dialog } from '../controls/dialog';
import { ErrorNotice, SmallButton } from '../controls/form_controls';
import { BackIcon } from '../controls/icons';
import { Field } from '../controls/text_field';
import { useUserSearch } from '../search/quick_switcher';
import { useAction } from '../state/query_hooks';
import { useMembers, useProfile, useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { plural } from '../text/labels';
import { patternTest } from '../text/name_matching';

const kResultsPerPage = 20;

export function AddPeopleButton({ room }: { readonly room: Room }) {
  const { dialog } = useView();
  return room.owner || !room.byInvitation ? (
    <SmallButton
      click={() => {
        dialog.value = 'add_people';
      }}
    >
      Add people
    </SmallButton>
  ) : null;
}

function MemberEntry({ room, member }: { readonly room: Room; readonly member: RoomMember }) {
  const view = useView();
  const { rooms, me } = useTeam();
  const { name, id, online, about } = useProfile(member.id) ?? member;
  const [isOpen, setOpen] = useState(false);
  const { run, problem } = useAction();
  const change = (to: MemberChange) => (): void => {
    run(() => rooms.changeMembers(room.id, to, [id]));
  };
  return (
    <li>
      <button type="button" class="entry" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        <Avatar name={name} id={id} size={32} />
        <div>
          <b>
            <Name name={name} id={id} />
          </b>
          <p>
            {online && 'Online'}
            {online && about !== '' && ' · '}
            <bdi>{about}</bdi>
          </p>
        </div>
        {member.owner && <span class="tag">Owner</span>}
        <BackIcon />
      </button>
      {isOpen && (
        <div class="buttons entry-actions">
          <SmallButton click={() => view.open({ name, id })}>Message</SmallButton>
          {room.owner && (
            <SmallButton click={change(member.owner ? 'make_member' : 'make_owner')}>
              {member.owner ? 'Make member' : 'Make owner'}
            </SmallButton>
          )}
          {room.owner && id !== me && <SmallButton click={change('remove')}>Remove from room</SmallButton>}
          <ErrorNotice text={problem} />
        </div>
      )}
    </li>
  );
}

export function Members({ room }: { readonly room: Room }) {
  const members = useMembers(room.id);
  const [typed, setTyped] = useState('');
  const [shownCount, setShownCount] = useState(kResultsPerPage);
  const matches = patternTest(typed.trim());
  const found = (members?.ok ? members.value : [])
    .filter(({ name, displayName }) => matches(name) || matches(displayName))
    .sort(
      (a, b) =>
        Number(b.owner) - Number(a.owner) || (a.displayName || a.name).localeCompare(b.displayName || b.name),
    );
  return (
    <section class="section">
      <div class="who">
        <h3 class="who-name">{plural(room.memberCount, 'member', 'members')}</h3>
        <AddPeopleButton room={room} />
      </div>
      {(room.memberCount > kResultsPerPage || typed !== '') && (
        <Field label="Find a member" name="member" autocomplete="off" value={typed} change={setTyped} />
      )}
      {members?.ok === false && <ErrorNotice text={members.message} />}
      <ul class="entries">
        {found.slice(0, shownCount).map((member) => (
          <MemberEntry key={member.id} room={room} member={member} />
        ))}
      </ul>
      {found.length > shownCount && (
        <SmallButton click={() => setShownCount(shownCount * 2)}>Show more</SmallButton>
      )}
    </section>
  );
}

const without = (people: readonly Person[], removed: readonly Person[]): Person[] =>
  people.filter(({ id }) => !removed.some((each) => each.id === id));

interface PersonCheckboxProps {
  readonly person: Person;
  readonly checked: boolean;
  readonly change: (checked: boolean) => void;
}

function PersonCheckbox({ person, checked, change }: PersonCheckboxProps) {
  return (
    <li>
      <label class="entry">
        <input type="checkbox" checked={checked} onChange={(event) => change(event.currentTarget.checked)} />
        <Avatar {...person} size={32} />
        <div>
          <b>
            <Name {...person} />
          </b>
        </div>
      </label>
    </li>
  );
}

// Tracks the search for users who are not yet members, and which of them are selected.
function useCandidates(room: Room) {
  const [typed, setTyped] = useState('');
  const [chosen, setChosen] = useState<readonly Person[]>([]);
  const found = useUserSearch(typed.trim().toLowerCase());
  const members = useMembers(room.id);
  const memberIds = new Set(members?.ok ? members.value.map(({ id }) => id) : []);
  const nonMembers = members ? found.people.filter(({ id }) => !memberIds.has(id)) : [];
  // Selected users stay in the list even if they no longer match the search.
  const offered = [...nonMembers, ...without(chosen, nonMembers)];
  const choose = (people: readonly Person[]): void => {
    setChosen([...chosen, ...without(people, chosen)].slice(0, kMaxAddedAtOnce));
  };
  const toggle = (person: Person, checked: boolean): void => {
    if (checked) choose([person]);
    else setChosen(without(chosen, [person]));
  };
  const isEmpty = members !== undefined && !found.hasMore && nonMembers.length === 0;
  return { typed, setTyped, found, nonMembers, offered, chosen, choose, toggle, isEmpty };
}

export function AddPeople({ room }: { readonly room: Room }) {
  const view = useView();
  const { rooms } = useTeam();
  const { run, problem } = useAction();
  const { typed, setTyped, found, nonMembers, offered, chosen, choose, toggle, isEmpty } =
    useCandidates(room);
  const close = (): void => {
    view.dialog.value = null;
  };
  const count = plural(chosen.length, 'person', 'people');
  const add = (): void => {
    const ids = chosen.map(({ id }) => id);
    run(
      () => rooms.changeMembers(room.id, 'add', ids),
      () => {
        close();
        view.showToast(`Added ${count}.`);
      },
    );
  };
  return (
    <Dialog title={`Add people to #${room.name}`} class="tall" close={close}>
      <div class="dialog-body">
        <section class="section">
          <Field
            label="Search by name"
            name="person"
            autocomplete="off"
            first
            value={typed}
            change={setTyped}
          />
          <ul class="entries">
            {offered.map((person) => (
              <PersonCheckbox
                key={person.id}
                person={person}
                checked={chosen.some(({ id }) => id === person.id)}
                change={(checked) => toggle(person, checked)}
              />
            ))}
          </ul>
          {found.hasMore && found.people.length > 0 && (
            <SmallButton click={found.more}>Show more</SmallButton>
          )}
          {isEmpty && (
            <p role="status">
              {found.error ||
                (typed === '' ? 'Everyone is already in this room.' : 'No matching people to add.')}
            </p>
          )}
          <InviteHint />
        </section>
      </div>
      <div class="dialog-actions dialog-foot">
        <ErrorNotice text={problem} />
        {nonMembers.length > 1 && (
          <button type="button" class="button" onClick={() => choose(nonMembers)}>
            Select all
          </button>
        )}
        <button type="button" class="button button-main" disabled={chosen.length === 0} onClick={add}>
          {chosen.length === 0 ? 'Add' : `Add ${count}`}
        </button>
      </div>
    </Dialog>
  );
}
