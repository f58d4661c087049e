// The step of a login that follows the password. The user confirms the login with a second factor. If the
// chat requires a second factor and the account has none, the user sets one up instead.
import { useState } from 'preact/hooks';
import type { Outcome } from '../../model/contract/common';
import type { Logins, PendingLogin } from '../../model/contract/logins';
import { ActionForm } from '../controls/action_form';
import { FormLink } from '../controls/form_controls';
import { Loaded } from '../controls/loaded';
import { Field } from '../controls/text_field';
import { useQuery } from '../state/query_hooks';
import { EnrollmentSteps } from './enrollment';
import { WithLogins } from './with_logins';

interface SecondStepProps {
  readonly pending: PendingLogin;
  readonly done: () => void;
  readonly restart: (notice?: string) => void; // Returns to the password.
}

interface StepProps {
  readonly logins: Logins;
  readonly pending: PendingLogin;
  readonly guard: <T>(act: () => Promise<Outcome<T>>) => Promise<Outcome<T>>;
  readonly done: () => void;
  readonly cancel: () => void;
}

const kMethodLinks = {
  passkey: 'Use a passkey',
  app: 'Use your authenticator app',
  recovery: 'Use a recovery code',
};
type Method = keyof typeof kMethodLinks;

const kCodeFields = {
  app: {
    label: 'Code from the app',
    hint: 'Enter the 6-digit code that your authenticator app shows.',
    autocomplete: 'one-time-code',
    inputMode: 'numeric',
  },
  recovery: {
    label: 'Recovery code',
    hint: "Each code works once. If you've lost your codes too, ask an admin to reset your second factors.",
    autocomplete: 'off',
  },
} as const;

function MethodForm({ method, logins, pending, guard, ...form }: StepProps & { readonly method: Method }) {
  const [code, setCode] = useState('');
  return method === 'passkey' ? (
    <ActionForm
      action="Use passkey"
      submit={() => guard(() => logins.completeWithPasskey(pending))}
      {...form}
    >
      <p>Confirm this login with your passkey or security key.</p>
    </ActionForm>
  ) : (
    <ActionForm
      action="Verify"
      isIncomplete={code.trim() === ''}
      submit={() => guard(() => logins.completeWithCode(pending, code))}
      {...form}
    >
      <Field {...kCodeFields[method]} name="code" first value={code} change={setCode} />
    </ActionForm>
  );
}

function Verification(step: StepProps) {
  const hasPasskey = step.pending.passkeyIds.length > 0;
  const problem = step.logins.passkeyProblem();
  const isOffered = {
    passkey: hasPasskey && problem === undefined,
    app: step.pending.hasTotp,
    recovery: true,
  };
  const offered = (Object.keys(isOffered) as Method[]).filter((each) => isOffered[each]);
  const [method, setMethod] = useState(offered[0] ?? 'recovery');
  return (
    <>
      <MethodForm key={method} method={method} {...step} />
      <div class="login-links">
        {offered
          .filter((other) => other !== method)
          .map((other) => (
            <FormLink key={other} click={() => setMethod(other)}>
              {kMethodLinks[other]}
            </FormLink>
          ))}
        {hasPasskey && problem !== undefined && <p class="login-hint">{problem}</p>}
      </div>
    </>
  );
}

function FirstFactor({ pending, ...step }: StepProps) {
  const begun = useQuery(() => step.logins.beginEnrollment(pending), [pending]);
  return (
    <>
      <p>This chat requires a second factor in addition to your password.</p>
      <Loaded from={begun}>{(enrollment) => <EnrollmentSteps enrollment={enrollment} {...step} />}</Loaded>
      {begun?.ok === false && <FormLink click={step.cancel}>Start again</FormLink>}
    </>
  );
}

export function SecondStep({ pending, done, restart }: SecondStepProps) {
  const Step = pending.hasTotp || pending.passkeyIds.length > 0 ? Verification : FirstFactor;
  const guard: StepProps['guard'] = async (act) => {
    const outcome = await act();
    if (!outcome.ok && outcome.reason === 'LOGIN_EXPIRED')
      restart('This login has expired. Please enter your password again.');
    return outcome;
  };
  return (
    <WithLogins>
      {(logins) => (
        <Step logins={logins} pending={pending} guard={guard} done={done} cancel={() => restart()} />
      )}
    </WithLogins>
  );
}
