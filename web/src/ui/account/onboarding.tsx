// The first steps for a user who has no conversations yet, and a hint on how others can join. On a phone they
// appear in the sidebar. On a wider screen they appear in the main pane.
import { SmallButton } from '../controls/form_controls';
import { Entry } from '../controls/paged_list';
import { useQuery } from '../state/query_hooks';
import { isThisMachine, appUrl } from '../state/routes';
import { useProfile, useTeam } from '../state/team_context';
import { useView, type DialogName } from '../state/view_state';

export function InviteHint() {
  const {
    app: { access },
    dialog,
  } = useView();
  // Reload when the invitations dialog opens or closes, because an admin can change the policy there.
  const registration = useQuery(
    () => (isThisMachine() ? undefined : access.registration()),
    [dialog.value === 'invitations'],
  );
  return (
    <>
      {access.admin.value && (
        <p>
          You're an admin of this chat.{' '}
          <button
            type="button"
            class="text-button"
            onClick={() => {
              dialog.value = 'invitations';
            }}
          >
            Invite people
          </button>
        </p>
      )}
      {registration === 'open' && (
        <p class="invitation">
          Others can join at <span class="mono">{appUrl()}</span>
        </p>
      )}
      {registration === 'invitation' && !access.admin.value && (
        <p class="invitation">Someone missing? Ask an admin to invite them.</p>
      )}
    </>
  );
}

export function Onboarding() {
  const { dialog } = useView();
  const { me, rooms } = useTeam();
  const name = useProfile(me)?.displayName;
  const known = useQuery(() => rooms.browse(), [dialog.value === 'rooms']);
  const step = (title: string, detail: string, action: string, opens: DialogName) => (
    <Entry title={title} details={[detail]}>
      <SmallButton
        click={() => {
          dialog.value = opens;
        }}
      >
        {action}
      </SmallButton>
    </Entry>
  );
  return (
    <>
      <ul class="entries steps">
        {step(
          'Set up your profile',
          name ? `Others see you as ${name}.` : 'Add your real name so others can recognize you.',
          'Edit profile',
          'profile',
        )}
        {known?.ok && known.value.length === 0
          ? step(
              'Create the first room',
              'Start with one for everyone, then add one for each topic.',
              'Create a room',
              'new_room',
            )
          : step('Join your team', 'Rooms are where your team talks.', 'Browse rooms', 'rooms')}
        {step('Send a direct message', "Other people in this chat can't see it.", 'Find people', 'switcher')}
      </ul>
      <InviteHint />
    </>
  );
}
