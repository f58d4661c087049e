// The sections of Settings for second factors and single sign-on.
import { useState } from 'preact/hooks';
import type { SecondFactor } from '../../model/contract/logins';
import { ConfirmButton } from '../controls/confirm_button';
import { Dialog } from '../controls/dialog';
import { ErrorNotice, SmallButton } from '../controls/form_controls';
import { Entry } from '../controls/paged_list';
import { useRefusalToClose } from '../controls/refusal_to_close';
import { useAction } from '../state/query_hooks';
import { useView } from '../state/view_state';
import { dateTimeLabel } from '../text/time_format';
import { useAddFactor } from './add_factor';
import { useRecentLogin, useResumed } from './recent_login';
import { RecoveryCodes } from './recovery_codes';
import type { OwnLogins } from './with_logins';

interface SectionProps extends OwnLogins {
  readonly changed: () => void;
}

function FactorEntry({
  factor: { passkey, label, createdAt },
  isLast,
  remove,
}: {
  readonly factor: SecondFactor;
  readonly isLast: boolean;
  readonly remove: () => void;
}) {
  const kind = passkey ? 'Passkey' : 'Authenticator app';
  return (
    <Entry
      title={<bdi>{label || kind}</bdi>}
      details={[label && kind, createdAt && `Added ${dateTimeLabel(createdAt)}`]}
    >
      <ConfirmButton
        label="Remove…"
        title={`Remove this ${kind.toLowerCase()}?`}
        action="Remove"
        confirm={remove}
        text={
          isLast
            ? 'You will log in without a second factor, and your recovery codes will stop working. If this chat requires a second factor, add another one first.'
            : "You won't be able to log in with it anymore."
        }
      />
    </Entry>
  );
}

function FactorList({ logins, methods: { factors, recoveryCodesLeft }, changed }: SectionProps) {
  const { run, problem } = useAction();
  const { guard, loginDialog } = useRecentLogin();
  const [codes, setCodes] = useState<readonly string[]>();
  const [isReplacing, setReplacing] = useState(false);
  const { refusalNotice } = useRefusalToClose(isReplacing);
  const remove = (id: string): void =>
    run(
      () => guard(() => logins.removeFactor(BigInt(id)), { name: 'remove_factor', argument: id }),
      changed,
      id,
    );
  const replaceCodes = (): void =>
    run(() => {
      setReplacing(true);
      return guard(() => logins.createRecoveryCodes(), {
        name: 'create_recovery_codes',
        argument: '',
      }).finally(() => setReplacing(false));
    }, setCodes);
  useResumed('remove_factor', remove);
  useResumed('create_recovery_codes', replaceCodes);
  const closeCodes = (): void => {
    setCodes(undefined);
    changed();
  };
  return (
    <>
      <ul class="entries">
        {factors.map((factor) => (
          <FactorEntry
            key={factor.id}
            factor={factor}
            isLast={factors.length === 1}
            remove={() => remove(String(factor.id))}
          />
        ))}
        <Entry title="Recovery codes" details={[`${recoveryCodesLeft} unused`]}>
          <ConfirmButton
            label="Replace…"
            title="Replace your recovery codes?"
            text="You'll get ten new codes, and the old ones will stop working."
            action="Replace"
            confirm={replaceCodes}
          />
        </Entry>
      </ul>
      <ErrorNotice text={problem} />
      {refusalNotice}
      {codes && (
        <Dialog title="New recovery codes" ignoresBackdrop close={closeCodes}>
          <div class="dialog-body">
            <RecoveryCodes codes={codes} done={closeCodes} />
          </div>
        </Dialog>
      )}
      {loginDialog}
    </>
  );
}

function SecondFactors(props: SectionProps) {
  const {
    logins,
    methods: { factors },
    changed,
  } = props;
  const { add, setup } = useAddFactor(props, changed);
  const passkeyProblem = logins.passkeyProblem();
  return (
    <section class="section">
      <h3>Two-factor authentication</h3>
      <p>
        {factors.length > 0
          ? 'On. Logging in with your password also needs one of these.'
          : "Off. Add a second factor, so that your password alone isn't enough to log in."}
      </p>
      {factors.length > 0 && <FactorList {...props} />}
      <div class="buttons">
        <SmallButton click={() => add('app')}>
          {factors.every(({ passkey }) => passkey) ? 'Set up authenticator app' : 'Replace authenticator app'}
        </SmallButton>
        {passkeyProblem === undefined && <SmallButton click={() => add('passkey')}>Add passkey</SmallButton>}
      </div>
      {passkeyProblem !== undefined && <p>{passkeyProblem}</p>}
      {setup}
    </section>
  );
}

function SingleSignOn({ logins, methods, changed }: SectionProps) {
  const { ssoLabel, passwordsDisabled } = useView().app.access.chat.value ?? {};
  const { run, problem } = useAction();
  const { guard, loginDialog } = useRecentLogin();
  const link = (): void =>
    run(
      () => guard(() => logins.beginSso({ purpose: 'link', fragment: location.hash })),
      (url) => location.assign(url),
    );
  const unlink = (): void =>
    run(() => guard(() => logins.unlinkSso(), { name: 'unlink', argument: '' }), changed);
  useResumed('unlink', unlink);
  if (!ssoLabel) return null;
  return (
    <section class="section">
      <h3>Single sign-on</h3>
      <div class="entry">
        <div>
          <p>
            {methods.ssoLinked
              ? `Your account is linked to ${ssoLabel}.`
              : `Link your account to log in with ${ssoLabel}.`}
            {methods.ssoLinked && !methods.hasPassword && ' Manage your password and second factors there.'}
          </p>
        </div>
        {!methods.ssoLinked && <SmallButton click={link}>Link account</SmallButton>}
        {methods.ssoLinked && methods.hasPassword && !passwordsDisabled && (
          <ConfirmButton
            label="Unlink…"
            title={`Unlink from ${ssoLabel}?`}
            text={`You'll be logged out wherever you logged in with ${ssoLabel}, and will need your password.`}
            action="Unlink"
            confirm={unlink}
          />
        )}
      </div>
      <ErrorNotice text={problem} />
      {loginDialog}
    </section>
  );
}

export function LoginMethodSettings(props: SectionProps) {
  return (
    <>
      {props.methods.hasPassword && <SecondFactors {...props} />}
      <SingleSignOn {...props} />
    </>
  );
}
