// The form with a name and a password, for logging in, creating an account, or choosing a new password.
import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { ChatInfo, Registration } from '../../model/contract/accounts';
import type { Outcome } from '../../model/contract/common';
import { ErrorNotice, FormLink } from '../controls/form_controls';
import { Field } from '../controls/text_field';
import { kNameRule, kPasswordRule, normalizeName, nameProblem, passwordProblem } from './account_validation';

interface Problems {
  readonly name?: string;
  readonly password?: string;
  readonly form?: string;
}

function problemsOf(outcome: Extract<Outcome, { ok: false }>): Problems {
  if (outcome.reason === 'ALREADY_EXISTS' || outcome.field === 'name') return { name: outcome.message };
  if (outcome.field === 'password' || outcome.field === 'new_password') return { password: outcome.message };
  return { form: outcome.message };
}

export interface Credentials {
  readonly name: string;
  readonly password: string;
}

const kForms = {
  log_in: { title: 'Log in', action: 'Log in', busyLabel: 'Logging in…' },
  create: { title: 'Create an account', action: 'Create account', busyLabel: 'Creating…' },
  reset: { title: 'Choose a new password', action: 'Save and log in', busyLabel: 'Saving…' },
};

export interface LoginFormProps {
  readonly mode: keyof typeof kForms;
  readonly intro: string | undefined;
  readonly typed: Credentials; // Owned by the parent, so that it survives a switch between the forms.
  readonly change: (typed: Partial<Credentials>) => void;
  readonly onSubmit: (name: string, password: string) => Promise<Outcome<unknown>>;
  readonly sso?: ComponentChildren; // The single sign-on button, which is offered before the fields.
  readonly children?: ComponentChildren; // Further fields, above the button.
}

// What the login screen passes to each of its forms.
export interface FormProps extends Pick<LoginFormProps, 'typed' | 'change'> {
  readonly chat: ChatInfo;
  readonly logIn: LoginFormProps['onSubmit']; // Continues with the second step if the login needs one.
}

export const kRegistrationHints: Partial<Record<Registration, string>> = {
  invitation: 'Ask an admin for an invitation link.',
  closed: "This chat isn't accepting new accounts.",
};

function validate({ name, password }: Credentials, isNew: boolean): Problems {
  const nameError = nameProblem(name);
  const passwordError = isNew ? passwordProblem(password) : password === '' ? 'Enter your password.' : null;
  return {
    ...(nameError !== null && { name: nameError }),
    ...(passwordError !== null && { password: passwordError }),
  };
}

// Validates and submits the form. `attempts` is the number of failed submissions. The first field with an
// error takes the focus whenever that number increases, even if the error is the same as before.
function useLoginSubmit({ typed, onSubmit }: Pick<LoginFormProps, 'typed' | 'onSubmit'>, isNew: boolean) {
  const [problems, setProblems] = useState<Problems>({});
  const [busy, setBusy] = useState(false);
  const [attempts, setAttempts] = useState(0);
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (busy) return;
    let found = validate(typed, isNew);
    if (Object.keys(found).length === 0) {
      setBusy(true);
      const outcome = await onSubmit(normalizeName(typed.name), typed.password);
      setBusy(false);
      if (outcome.ok) return;
      found = problemsOf(outcome);
    }
    setProblems(found);
    setAttempts((count) => count + 1);
  };
  return { problems, setProblems, busy, attempts, submit };
}

export function LoginForm({ mode, intro, typed, change, onSubmit, sso, children }: LoginFormProps) {
  const { title, action, busyLabel } = kForms[mode];
  const isNew = mode !== 'log_in'; // Whether the user is choosing a new password.
  const { name, password } = typed;
  const form = useRef<HTMLFormElement>(null);
  // Do not take the focus on a phone, where the keyboard would cover half of the page.
  useEffect(() => {
    if (matchMedia('(hover: hover)').matches)
      form.current?.querySelector<HTMLElement>('input:not([hidden])')?.focus();
  }, []);
  const { problems, setProblems, busy, attempts, submit } = useLoginSubmit({ typed, onSubmit }, isNew);
  return (
    <form
      ref={form}
      onSubmit={(event) => {
        void submit(event);
      }}
      noValidate
    >
      <h1>{title}</h1>
      {intro !== undefined && <p>{intro}</p>}
      {sso}
      {sso && <p class="login-or">or</p>}
      <ErrorNotice text={problems.form} />
      {mode === 'reset' ? (
        // This hidden field tells password managers which account the password belongs to.
        <input hidden readOnly name="username" autocomplete="username" value={name} />
      ) : (
        <Field
          label="Name"
          name="username"
          value={name}
          autocomplete="username"
          error={problems.name}
          {...(isNew && { hint: kNameRule })}
          focusRequest={problems.name !== undefined ? attempts : 0}
          change={(value) => {
            change({ name: value });
            setProblems({});
          }}
        />
      )}
      <Field
        label={mode === 'reset' ? 'New password' : 'Password'}
        name="password"
        type="password"
        value={password}
        autocomplete={isNew ? 'new-password' : 'current-password'}
        error={problems.password}
        {...(isNew && { hint: kPasswordRule })}
        focusRequest={problems.name === undefined && problems.password !== undefined ? attempts : 0}
        change={(value) => {
          change({ password: value });
          setProblems({});
        }}
      />
      {children}
      <button type="submit" class={sso ? 'button' : 'button button-main'} disabled={busy}>
        {busy ? busyLabel : action}
      </button>
    </form>
  );
}

// Replaces LoginForm while passwords are turned off for everyone but the emergency admin.
export function SsoOnly(form: LoginFormProps) {
  const { mode, intro, sso } = form;
  const [isEmergency, setEmergency] = useState(false);
  if (isEmergency) return <LoginForm {...form} />;
  return (
    <>
      <h1>{mode === 'reset' ? 'Claim your account' : kForms[mode].title}</h1>
      {intro !== undefined && <p>{intro}</p>}
      {sso}
      {mode !== 'create' && <FormLink click={() => setEmergency(true)}>I'm the emergency admin</FormLink>}
    </>
  );
}
