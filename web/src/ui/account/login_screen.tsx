// The login screen: logging in, creating an account, and following an invitation or password reset link.
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Link, Registration } from '../../model/contract/accounts';
import type { Outcome } from '../../model/contract/common';
import { Dialog } from '../controls/dialog';
import { ErrorNotice } from '../controls/form_controls';
import { Logo } from '../controls/icons';
import { Field } from '../controls/text_field';
import { useQuery } from '../state/query_hooks';
import type { AccountLink } from '../state/routes';
import { useView } from '../state/view_state';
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

interface Credentials {
  readonly name: string;
  readonly password: string;
}

const kForms = {
  log_in: { title: 'Log in', action: 'Log in', busyLabel: 'Logging in…' },
  create: { title: 'Create an account', action: 'Create account', busyLabel: 'Creating…' },
  reset: { title: 'Choose a new password', action: 'Save and log in', busyLabel: 'Saving…' },
};

interface LoginFormProps {
  readonly mode: keyof typeof kForms;
  readonly intro: string | undefined;
  readonly typed: Credentials; // Owned by the parent, so that it survives a switch between the forms.
  readonly change: (typed: Partial<Credentials>) => void;
  readonly onSubmit: (name: string, password: string) => Promise<Outcome>;
}

function validate({ name, password }: Credentials, isNew: boolean): Problems {
  const nameError = nameProblem(name);
  const passwordError = isNew ? passwordProblem(password) : password === '' ? 'Enter your password.' : null;
  return {
    ...(nameError !== null && { name: nameError }),
    ...(passwordError !== null && { password: passwordError }),
  };
}

// Validates and submits the form. `attempts` counts the failures, each of which moves the focus to a field.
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

function LoginForm({ mode, intro, typed, change, onSubmit }: LoginFormProps) {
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
      <ErrorNotice text={problems.form} />
      {mode === 'reset' ? (
        // The hidden name is for password managers.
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
      <button type="submit" class="button button-main" disabled={busy}>
        {busy ? busyLabel : action}
      </button>
    </form>
  );
}

// Illustrates what "sent" means: three of five nodes have stored the message.
function QuorumFigure() {
  const nodes = [
    { x: 150, y: 40 },
    { x: 262, y: 60 },
    { x: 358, y: 112 },
    { x: 262, y: 164 },
    { x: 150, y: 184 },
  ];
  return (
    <svg
      class="login-figure"
      viewBox="0 0 400 224"
      role="img"
      aria-label="A message is sent to five servers. Two are down, but three have stored it, so it is safe."
    >
      {nodes.map((node, index) => (
        <path
          key={index}
          class={index < 3 ? 'wire wire-stored' : 'wire'}
          stroke-dasharray={index < 3 ? 'none' : '3 5'}
          d={`M34 112 ${String(node.x)} ${String(node.y)}`}
        />
      ))}
      <circle cx="34" cy="112" r="7" fill="#e9eefa" />
      {nodes.map((node, index) => (
        <g key={index}>
          <circle
            class={index < 3 ? 'ring-stored' : 'ring'}
            cx={node.x}
            cy={node.y}
            r="15"
            stroke-dasharray={index < 3 ? 'none' : '3 4'}
          />
          {index < 3 && (
            <path class="tick" d={`m${String(node.x - 5)} ${String(node.y + 0.5)} 3.5 3.5 6.5-7.5`} />
          )}
        </g>
      ))}
    </svg>
  );
}

const kRegistrationHints: Partial<Record<Registration, string>> = {
  invitation: 'Ask an admin for an invitation link.',
  closed: "This chat isn't accepting new accounts.",
};

function FormLink({
  before,
  click,
  children,
}: {
  readonly before?: string;
  readonly click: () => void;
  readonly children: string;
}) {
  return (
    <p class="login-hint">
      {before}{' '}
      <button type="button" class="text-button" onClick={click}>
        {children}
      </button>
    </p>
  );
}

interface FormProps extends Pick<LoginFormProps, 'typed' | 'change'> {
  readonly registration: Registration;
}

function LoginOrRegister({ registration, ...form }: FormProps) {
  const { app } = useView();
  const [creating, setCreating] = useState(false);
  const [forgot, setForgot] = useState(false);
  const registrationHint = kRegistrationHints[registration];
  const mode = creating ? 'create' : 'log_in';
  return (
    <>
      <LoginForm
        key={mode}
        mode={mode}
        intro={creating ? registrationHint : undefined}
        {...form}
        onSubmit={(name, password) => (creating ? app.register(name, password) : app.logIn(name, password))}
      />
      {creating ? (
        <FormLink before="Have an account?" click={() => setCreating(false)}>
          Log in
        </FormLink>
      ) : (
        <div class="login-links">
          {registrationHint === undefined ? (
            <FormLink before="New here?" click={() => setCreating(true)}>
              Create an account
            </FormLink>
          ) : (
            <p class="login-hint">New here? {registrationHint}</p>
          )}
          <FormLink click={() => setForgot(!forgot)}>Forgot your password?</FormLink>
          <p class="login-hint" role="status">
            {forgot && 'Ask an admin of this chat for a password reset link.'}
          </p>
        </div>
      )}
    </>
  );
}

function introFor(link: Link | undefined): string {
  if (link?.resetsAccount)
    return `For ${link.resetsAccount}. Saving a new password logs you out on all other devices.`;
  return link?.createdBy
    ? `${link.createdBy} invited you to this chat.`
    : "You've been invited to this chat.";
}

// `leave` returns to the ordinary login form, optionally with a message to show there.
function AccountLinkForm({
  accountLink,
  leave,
  registration,
  typed,
  change,
}: FormProps & { readonly accountLink: AccountLink; readonly leave: (notice?: string) => void }) {
  const { app } = useView();
  const [tries, setTries] = useState(0);
  const lookup = useQuery(() => app.access.link(accountLink.code), [tries]);
  useEffect(() => {
    if (lookup?.ok === false && lookup.reason === 'LINK_NOT_FOUND') leave(lookup.message);
  }, [lookup]);
  const link = lookup?.ok ? lookup.value : undefined;
  const resets = link ? link.resetsAccount !== '' : accountLink.kind === 'reset';
  const onSubmit = async (name: string, password: string): Promise<Outcome> => {
    const outcome = await (resets
      ? app.access.resetPassword(accountLink.code, password)
      : app.register(name, password, accountLink.code));
    if (!outcome.ok) return outcome;
    const isLoggedIn = !resets || (await app.logIn(name, password)).ok;
    change({ name });
    leave(isLoggedIn ? undefined : 'Your password has been changed. Log in with the new password.');
    return outcome;
  };
  return (
    <>
      {link !== undefined || !resets ? (
        <LoginForm
          mode={resets ? 'reset' : 'create'}
          intro={!resets && registration === 'closed' ? kRegistrationHints.closed : introFor(link)}
          typed={{ ...typed, name: link?.resetsAccount || typed.name }}
          change={change}
          onSubmit={onSubmit}
        />
      ) : lookup?.ok === false ? (
        <>
          <ErrorNotice text={lookup.message} />
          <FormLink click={() => setTries(tries + 1)}>Try again</FormLink>
        </>
      ) : (
        <p role="status">Checking the link…</p>
      )}
      <FormLink before={resets ? 'Know your password?' : 'Have an account?'} click={() => leave()}>
        Log in
      </FormLink>
    </>
  );
}

// Shown when a logged-in user opens a link, for example the admin who created it.
export function AccountLinkDialog({ accountLink }: { readonly accountLink: AccountLink }) {
  const { app, dropAccountLink } = useView();
  const session = app.session.value;
  const lookup = useQuery(() => app.access.link(accountLink.code), [accountLink.code]);
  if (session.kind !== 'signed_in') return null;
  const purpose =
    accountLink.kind === 'invite'
      ? 'creates a new account'
      : `sets a new password${lookup?.ok ? ` for ${lookup.value.resetsAccount}` : ''}`;
  return (
    <Dialog title={`You're logged in as ${session.name}`} close={dropAccountLink}>
      <div class="dialog-body">
        <p>
          {lookup?.ok === false ? lookup.message : `This link ${purpose}. To use it here, log out first.`}
        </p>
        <div class="dialog-actions">
          <button type="button" class="button" data-first-focus onClick={dropAccountLink}>
            Stay logged in
          </button>
          {lookup?.ok !== false && (
            <button
              type="button"
              class="button button-main"
              onClick={() => {
                void app.logOut();
              }}
            >
              Log out and continue
            </button>
          )}
        </div>
      </div>
    </Dialog>
  );
}

export function LoginScreen() {
  const view = useView();
  const session = view.app.session.value;
  const accountLink = view.accountLink.value;
  const [typed, setTyped] = useState<Credentials>({ name: '', password: '' });
  const [leaveNotice, setLeaveNotice] = useState<string>();
  const registration = useQuery(() => view.app.access.registration(), [accountLink]) ?? 'open';
  const formProps: FormProps = {
    registration,
    typed,
    change: (part) => setTyped((before) => ({ ...before, ...part })),
  };
  const notice = leaveNotice ?? (session.kind === 'signed_out' ? session.notice : undefined);
  // Clear the password when a link is opened, so that text typed earlier cannot become the new password
  // unnoticed.
  useLayoutEffect(() => {
    if (accountLink) formProps.change({ password: '' });
  }, [accountLink]);
  return (
    <div class="login">
      <section class="login-about" aria-label="About Parley">
        <h2>Chat that keeps going.</h2>
        <QuorumFigure />
        <p>
          Every message is stored on several servers before it counts as sent. If some of them fail, nothing
          is lost and the conversation continues.
        </p>
      </section>
      <main class="login-form">
        <div class="login-card">
          <div class="login-brand">
            <Logo size={30} />
            Parley
          </div>
          {accountLink === null && notice !== undefined && (
            <div class="notice" role="status">
              {notice}
            </div>
          )}
          {accountLink === null ? (
            <LoginOrRegister {...formProps} />
          ) : (
            <AccountLinkForm
              key={accountLink.code}
              accountLink={accountLink}
              leave={(reason) => {
                setLeaveNotice(reason);
                view.dropAccountLink();
              }}
              {...formProps}
            />
          )}
        </div>
      </main>
    </div>
  );
}
