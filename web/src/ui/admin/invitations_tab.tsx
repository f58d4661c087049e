// The admin's "Invitations" tab: the registration policy, new invitations, and the active links.
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Admin, Link, NewLink, Registration } from '../../model/contract/accounts';
import { copyText } from '../controls/clipboard';
import { RadioGroup, ErrorNotice, SmallButton } from '../controls/form_controls';
import { Entry, PagedList } from '../controls/paged_list';
import { useAction, useQuery } from '../state/query_hooks';
import { isThisMachine, appUrl } from '../state/routes';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { plural } from '../text/labels';
import { dateTimeLabel } from '../text/time_format';
import { RoomChecklist } from './room_checklist';

const kRegistrationDescriptions: Readonly<Record<Registration, string>> = {
  open: 'Anyone who can reach this site can create an account without an invitation.',
  invitation: 'People can create an account only with an invitation link.',
  closed: "No one can create an account. Existing invitations won't work, and you can't create new ones.",
};

const kMaxInvitationRooms = 20;

const people = (count: number): string => plural(count, 'person', 'people');
const titleOf = ({ resetsAccount, usesLeft }: Link): string =>
  resetsAccount ? `Reset link for ${resetsAccount}` : `Invitation for ${people(usesLeft)}`;

export function CreatedLink({ link }: { readonly link: NewLink }) {
  const address = `${appUrl()}#/${link.resetsAccount ? 'reset' : 'invite'}/${link.code}`;
  const [copyStatus, setCopyStatus] = useState(''); // Shown in place, because a toast would be hidden behind the dialog.
  const button = useRef<HTMLButtonElement>(null);
  useEffect(() => {
    setCopyStatus('');
    button.current?.focus();
  }, [link]);
  const copy = async (): Promise<void> => {
    setCopyStatus((await copyText(address)) ? 'Copied.' : 'Select the link and copy it.');
  };
  return (
    <div class="created-link">
      <strong>{titleOf(link)}</strong>
      <code class="mono">{address}</code>
      <p>
        This link is shown only once{link.expiresAt && ` and expires on ${dateTimeLabel(link.expiresAt)}`}.
        {link.resetsAccount &&
          ` Share it only with ${link.resetsAccount}. Anyone who has it can take over the account.`}
        {isThisMachine() && ` It points to ${location.hostname}, so it works only on this computer.`}
      </p>
      <div class="buttons">
        <button
          ref={button}
          type="button"
          class="button button-small button-main"
          onClick={() => {
            void copy();
          }}
        >
          Copy link
        </button>
        <p role="status">{copyStatus}</p>
      </div>
    </div>
  );
}

interface CountSelectProps {
  readonly label: string;
  readonly options: readonly number[];
  readonly format: (count: number) => string;
  readonly value: number;
  readonly change: (value: number) => void;
}

function CountSelect({ label, options, format, value, change }: CountSelectProps) {
  return (
    <label>
      {label}
      <select value={value} onChange={(event) => change(Number(event.currentTarget.value))}>
        {options.map((count) => (
          <option key={count} value={count}>
            {format(count)}
          </option>
        ))}
      </select>
    </label>
  );
}

function LinkEntry({ link, revoke }: { readonly link: Link; readonly revoke: (id: bigint) => void }) {
  return (
    <Entry
      title={titleOf(link)}
      details={[
        `Link ${String(link.id)} by ${link.createdBy || 'the operator'}`,
        link.rooms?.map((name) => `#${name}`).join(', '),
        link.expiresAt && `expires ${dateTimeLabel(link.expiresAt)}`,
      ]}
    >
      <SmallButton click={() => revoke(link.id)}>Revoke</SmallButton>
    </Entry>
  );
}

// Returns the registration policy, and the section in which the admin chooses it.
function useRegistrationPolicy(admin: Admin) {
  const setting = useAction();
  const policy = useQuery(() => admin.registration(), [setting.finishedCount]);
  // The registration policy that the tab shows. After a change, it is the admin's choice until the cluster's value has
  // been reloaded.
  const [registration, setRegistration] = useState<Registration>();
  useLayoutEffect(() => {
    setRegistration(policy?.ok ? policy.value : undefined);
  }, [policy]);
  const section = (
    <section class="section">
      <h3>Who can create an account</h3>
      <RadioGroup<Registration>
        label="Who can create an account"
        options={{ open: 'Anyone', invitation: 'Invited people', closed: 'No one' }}
        chosen={registration}
        choose={(chosen) => {
          setRegistration(chosen);
          setting.run(() => admin.setRegistration(chosen), undefined, chosen);
        }}
      />
      <p role="status">
        {policy === undefined
          ? 'Loading…'
          : policy.ok
            ? kRegistrationDescriptions[policy.value]
            : policy.message}
      </p>
      <ErrorNotice text={setting.problem} />
    </section>
  );
  return { registration, section };
}

interface InvitationRoomsProps {
  readonly chosen: readonly bigint[];
  readonly change: (chosen: readonly bigint[]) => void;
}

// Names the default rooms, and lets the admin choose further rooms for an invitation.
function InvitationRooms({ chosen, change }: InvitationRoomsProps) {
  const { dialog } = useView();
  const { rooms } = useTeam();
  const all = useQuery(() => rooms.browse(), []);
  const usable = (all?.ok ? all.value : []).filter(({ group, archived }) => !group && !archived);
  const defaults = usable.filter(({ isDefault }) => isDefault);
  if (usable.length === 0) return null;
  return (
    <>
      <p>
        {defaults.length === 0
          ? 'There are no default rooms. '
          : `Everyone joins ${defaults.map(({ name }) => `#${name}`).join(', ')}. `}
        <button
          type="button"
          class="text-button"
          onClick={() => {
            dialog.value = 'chat';
          }}
        >
          Choose default rooms
        </button>
      </p>
      {usable.length > defaults.length && (
        <details>
          <summary>
            Rooms for this invitation
            {chosen.length > 0 && ` (${chosen.length} of at most ${kMaxInvitationRooms})`}
          </summary>
          <RoomChecklist
            rooms={usable.filter(({ isDefault }) => !isDefault)}
            isChecked={({ id }) => chosen.includes(id)}
            isFull={chosen.length >= kMaxInvitationRooms}
            change={({ id }, isOn) => change(isOn ? [...chosen, id] : chosen.filter((each) => each !== id))}
          />
        </details>
      )}
    </>
  );
}

export function Invitations({ admin }: { readonly admin: Admin }) {
  const [inviting, revoking] = [useAction(), useAction()];
  const [uses, setUses] = useState(1);
  const [days, setDays] = useState(7);
  const [roomIds, setRoomIds] = useState<readonly bigint[]>([]);
  const { activity } = useTeam();
  const [createdLink, setCreatedLink] = useState<NewLink>();
  const policy = useRegistrationPolicy(admin);
  const revoke = (id: bigint): void => {
    revoking.run(
      () => admin.revoke(id),
      () => {
        if (createdLink?.id === id) setCreatedLink(undefined);
      },
      id,
    );
  };
  return (
    <>
      {policy.section}
      <section class="section">
        <h3>Invite people</h3>
        {activity.isAvailable.value && <InvitationRooms chosen={roomIds} change={setRoomIds} />}
        <div class="buttons inline-form">
          <CountSelect
            label="For"
            options={[1, 5, 25, 100, 1_000]}
            format={people}
            value={uses}
            change={setUses}
          />
          <CountSelect
            label="Expires in"
            options={[1, 7, 30]}
            format={(count) => plural(count, 'day', 'days')}
            value={days}
            change={setDays}
          />
          <button
            type="button"
            class={createdLink ? 'button' : 'button button-main'}
            disabled={policy.registration === 'closed'}
            onClick={() => inviting.run(() => admin.invite(uses, days, roomIds), setCreatedLink)}
          >
            Create link
          </button>
        </div>
        <ErrorNotice text={inviting.problem} />
        {createdLink && <CreatedLink link={createdLink} />}
      </section>
      <section class="section">
        <h3>Active links</h3>
        <ErrorNotice text={revoking.problem} />
        <PagedList
          loadPage={() => admin.links()}
          deps={[inviting.finishedCount, revoking.finishedCount]}
          emptyText="No active links."
          row={(link) => <LinkEntry key={link.id} link={link} revoke={revoke} />}
        />
      </section>
    </>
  );
}
