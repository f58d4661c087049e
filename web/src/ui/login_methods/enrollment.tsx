// Sets up an authenticator app or a passkey, and then shows the recovery codes if there are new ones.
import { useMemo, useState } from 'preact/hooks';
import { encode } from 'uqr';
import type { Outcome } from '../../model/contract/common';
import type { AddedFactor, Enrollment, Logins } from '../../model/contract/logins';
import { ActionForm } from '../controls/action_form';
import { RadioGroup } from '../controls/form_controls';
import { Field } from '../controls/text_field';
import { RecoveryCodes } from './recovery_codes';

export type FactorKind = 'app' | 'passkey';

const kMaxLabelChars = 64;

// The code is black on white in both themes, because not every scanner reads an inverted code.
function QrCode({ text }: { readonly text: string }) {
  const { size, path } = useMemo(() => {
    const { size, data } = encode(text, { ecc: 'M', border: 4 });
    return {
      size,
      path: data.flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : ''))).join(''),
    };
  }, [text]);
  return (
    <svg
      class="qr-code"
      role="img"
      aria-label="QR code for your authenticator app"
      width="216"
      height="216"
      viewBox={`0 0 ${size} ${size}`}
      shape-rendering="crispEdges"
    >
      <rect width={size} height={size} fill="#fff" />
      <path d={path} fill="#000" />
    </svg>
  );
}

interface SetupProps {
  readonly enrollment: Enrollment;
  // Runs the call that adds the factor. If the call fails because the user logged in too long ago, `guard`
  // asks the user to log in again.
  readonly guard: (add: () => Promise<Outcome<AddedFactor>>) => Promise<Outcome<AddedFactor>>;
  readonly done: (added: AddedFactor) => void;
  readonly cancel: () => void;
}

function AppSetup({ enrollment, guard, ...form }: SetupProps) {
  const [code, setCode] = useState('');
  return (
    <ActionForm
      action="Verify"
      isIncomplete={code.trim() === ''}
      submit={() => guard(() => enrollment.addApp(code))}
      {...form}
    >
      <p>Scan this QR code with an authenticator app or a password manager.</p>
      <QrCode text={enrollment.totpUri} />
      <p>
        Can't scan it? <a href={enrollment.totpUri}>Open an app on this device</a>, or enter this key:
      </p>
      <code class="mono login-command">{enrollment.totpSecret.replace(/.{4}(?!$)/gu, '$& ')}</code>
      <Field
        label="Code from the app"
        name="code"
        autocomplete="one-time-code"
        inputMode="numeric"
        value={code}
        change={setCode}
      />
    </ActionForm>
  );
}

function PasskeySetup({
  enrollment,
  guard,
  problem,
  ...form
}: SetupProps & { readonly problem: string | undefined }) {
  const [label, setLabel] = useState('');
  return (
    <ActionForm
      action="Create passkey"
      isIncomplete={problem !== undefined}
      submit={() => guard(() => enrollment.addPasskey(label.trim()))}
      {...form}
    >
      <p>
        {problem ??
          `A passkey confirms your login with your fingerprint, face, screen lock or security key. It works only at ${location.hostname}.`}
      </p>
      {problem === undefined && (
        <Field
          label="Passkey name"
          name="passkey-name"
          autocomplete="off"
          isProse
          hint="For example “Work laptop” (optional)."
          maxLength={kMaxLabelChars}
          value={label}
          change={setLabel}
        />
      )}
    </ActionForm>
  );
}

interface EnrollmentProps extends Omit<SetupProps, 'done'> {
  readonly logins: Logins;
  readonly kind?: FactorKind | undefined; // If absent, the user chooses.
  readonly done: () => void;
}

export function EnrollmentSteps({ logins, kind, done, ...setup }: EnrollmentProps) {
  const [chosen, setChosen] = useState(kind ?? 'app');
  const [added, setAdded] = useState<AddedFactor>();
  const finish = (factor: AddedFactor): void => void factor.finish().then(done);
  const onAdded = (factor: AddedFactor): void =>
    factor.recoveryCodes.length > 0 ? setAdded(factor) : finish(factor);
  if (added) return <RecoveryCodes codes={added.recoveryCodes} done={() => finish(added)} />;
  return (
    <>
      {kind === undefined && (
        <RadioGroup<FactorKind>
          label="Second factor"
          options={{ app: 'Authenticator app', passkey: 'Passkey' }}
          chosen={chosen}
          choose={setChosen}
        />
      )}
      {chosen === 'app' ? (
        <AppSetup {...setup} done={onAdded} />
      ) : (
        <PasskeySetup {...setup} done={onAdded} problem={logins.passkeyProblem()} />
      )}
    </>
  );
}
