// The card that opens at a click on a person's name, avatar or mention.
import { Avatar } from '../controls/avatar';
import { CopyLinkButton } from '../controls/copy_link_button';
import { Dialog } from '../controls/dialog';
import { LinkedText } from '../controls/linked_text';
import { useQuery } from '../state/query_hooks';
import { useProfile, useTeam } from '../state/team_context';
import { useView, type ShownProfile } from '../state/view_state';

export function ProfileCard({ person, near }: ShownProfile) {
  const view = useView();
  const { people, me } = useTeam();
  const found = useQuery(() => (person.id ? undefined : people.find(person.name)), []);
  const id = person.id || (found?.ok ? found.value.id : undefined);
  const profile = useProfile(id);
  const name = profile?.name || person.name;
  const close = (): void => {
    view.profileCard.value = null;
  };
  const act = (): void => {
    close();
    if (id === me) view.dialog.value = 'profile';
    else view.open({ name, ...(id !== undefined && { id }) });
  };
  const status = profile?.bot ? 'Bot' : profile?.online ? 'Online' : 'Offline';
  const presence = profile && (profile.gone ? 'Account deleted' : status);
  return (
    <Dialog title={`Profile of ${name}`} class="menu popover-card" bare near={near} close={close}>
      <div class="dialog-body">
        <div class="title-row">
          <Avatar name={name} id={id} size={64} gone={profile?.gone ?? false} />
          <div class="profile-names">
            <h2>
              <bdi>{profile?.displayName || name}</bdi>
            </h2>
            <p>@{name}</p>
            <p>{found?.ok === false ? found.message : presence}</p>
          </div>
        </div>
        {profile?.about && (
          <p dir="auto">
            <LinkedText text={profile.about} />
          </p>
        )}
        {!profile?.gone && found?.ok !== false && (
          <div class="buttons">
            <button type="button" class="button button-small button-main" data-first-focus onClick={act}>
              {id === me ? 'Edit profile' : 'Message'}
            </button>
            <CopyLinkButton route={{ peer: name }} />
          </div>
        )}
      </div>
    </Dialog>
  );
}
