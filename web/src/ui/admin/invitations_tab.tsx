// The admin's "Invitations" tab: the registration policy, new invitations, and the active links.
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Admin, Link, NewLink, Registration } from '../../model/contract/accounts';
import { Entry, Listing } from '../controls/paged_list';
import { useAction, useAnswer } from '../state/query_hooks';
import { Choices, Problem, SmallButton } from '../controls/form_controls';
import { copyText } from '../controls/clipboard';
import { isThisMachine, pageAddress } from '../state/routes';
import { momentLabel } from '../text/time_format';
import { plural } from '../text/labels';

const kMeanings: Readonly<Record<Registration, string>> = {
  open: 'Anyone who can reach this site can create an account without an invitation.',
  invitation: 'People can create an account only with an invitation link.',
  closed: "No one can create an account. Existing invitations won't work, and you can't create new ones.",
};

const people = (count: number): string => plural(count, 'person', 'people');
const titleOf = ({ resets, usesLeft }: Link): string => (resets ? `Reset link for ${resets}` : `Invitation for ${people(usesLeft)}`);

export function MadeLink({ link }: { readonly link: NewLink }) {
  const address = `${pageAddress()}#/${link.resets ? 'reset' : 'invite'}/${link.code}`;
  const [said, setSaid] = useState(''); // Shown in place, because a toast would be hidden behind the dialog.
  const button = useRef<HTMLButtonElement>(null);
  useEffect(() => { setSaid(''); button.current?.focus(); }, [link]);
  const copy = async (): Promise<void> => { setSaid(await copyText(address) ? 'Copied.' : 'Select the link and copy it.'); };
  return (
    <div class="created-link">
      <strong>{titleOf(link)}</strong>
      <code class="mono">{address}</code>
      <p>
        This link is shown only once{link.expiresAt && ` and expires on ${momentLabel(link.expiresAt)}`}.
        {link.resets && ` Share it only with ${link.resets}. Anyone who has it can take over the account.`}
        {isThisMachine() && ` It points to ${location.hostname}, so it works only on this computer.`}
      </p>
      <div class="buttons">
        <button ref={button} type="button" class="button button-small button-main" onClick={() => { void copy(); }}>Copy link</button>
        <p role="status">{said}</p>
      </div>
    </div>
  );
}

interface CountProps { readonly label: string; readonly among: readonly number[]; readonly words: (count: number) => string; readonly value: number; readonly change: (value: number) => void }

function Count({ label, among, words, value, change }: CountProps) {
  return (
    <label>
      {label}
      <select value={value} onChange={(event) => { change(Number(event.currentTarget.value)); }}>{among.map((count) => <option key={count} value={count}>{words(count)}</option>)}</select>
    </label>
  );
}

export function Invitations({ admin }: { readonly admin: Admin }) {
  const [setting, inviting, revoking] = [useAction(), useAction(), useAction()];
  const [uses, setUses] = useState(1);
  const [days, setDays] = useState(7);
  const [made, setMade] = useState<NewLink>();
  const answer = useAnswer(() => admin.registration(), [setting.turns]);
  // Shows the admin's choice until the cluster's value has been reloaded.
  const [registration, setRegistration] = useState<Registration>();
  useLayoutEffect(() => { setRegistration(answer?.ok ? answer.value : undefined); }, [answer]);
  const revoke = (id: bigint): void => { revoking.run(() => admin.revoke(id), () => { if (made?.id === id) setMade(undefined); }); };
  return (
    <>
      <section class="section">
        <h3>Who can create an account</h3>
        <Choices<Registration> label="Who can create an account" among={{ open: 'Anyone', invitation: 'Invited people', closed: 'No one' }} chosen={registration}
          choose={(chosen) => { setRegistration(chosen); setting.run(() => admin.setRegistration(chosen)); }} />
        <p role="status">{answer === undefined ? 'Loading…' : answer.ok ? kMeanings[answer.value] : answer.message}</p>
        <Problem text={setting.problem} />
      </section>
      <section class="section">
        <h3>Invite people</h3>
        <div class="buttons invite">
          <Count label="For" among={[1, 5, 25, 100, 1_000]} words={people} value={uses} change={setUses} />
          <Count label="Expires in" among={[1, 7, 30]} words={(count) => plural(count, 'day', 'days')} value={days} change={setDays} />
          <button type="button" class={made ? 'button' : 'button button-main'} disabled={registration === 'closed'} onClick={() => { inviting.run(() => admin.invite(uses, days), setMade); }}>Create link</button>
        </div>
        <Problem text={inviting.problem} />
        {made && <MadeLink link={made} />}
      </section>
      <section class="section">
        <h3>Active links</h3>
        <Problem text={revoking.problem} />
        <Listing ask={() => admin.links()} about={[inviting.turns, revoking.turns]} none="No active links."
          row={(link) => (
            <Entry key={link.id} title={titleOf(link)} details={[`Link ${String(link.id)} by ${link.createdBy || 'the operator'}`, link.expiresAt && `expires ${momentLabel(link.expiresAt)}`]}>
              <SmallButton click={() => { revoke(link.id); }}>Revoke</SmallButton>
            </Entry>
          )} />
      </section>
    </>
  );
}
