// A room's member list.
import { useState } from 'preact/hooks';
import type { MemberChange, Room, RoomMember } from '../../model/contract/team';
import { Avatar, Name } from '../controls/avatar';
import { ErrorNotice, SmallButton } from '../controls/form_controls';
import { BackIcon } from '../controls/icons';
import { Field } from '../controls/text_field';
import { useAction } from '../state/query_hooks';
import { useMembers, useProfile, useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { plural } from '../text/labels';
import { patternTest } from '../text/name_matching';
import { AddPeopleButton } from './add_people_button';

const kResultsPerPage = 20;

function MemberEntry({ room, member }: { readonly room: Room; readonly member: RoomMember }) {
  const view = useView();
  const { rooms, me } = useTeam();
  const { name, id, online, about, bot } = useProfile(member.id) ?? member;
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
          {room.owner && !bot && (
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
      <div class="title-row">
        <h3 class="title-row-text">{plural(room.memberCount, 'member', 'members')}</h3>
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
