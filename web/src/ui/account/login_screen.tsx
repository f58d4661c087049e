// The login screen: logging in, creating an account, and following an invitation or password reset link.
import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useState } from 'preact/hooks';
import type { ChatInfo } from '../../model/contract/accounts';
import type { PendingLogin } from '../../model/contract/logins';
import { FormLink } from '../controls/form_controls';
import { Logo } from '../controls/icons';
import { SsoButton } from '../login_methods/sso_button';
import { lazyComponent } from '../state/on_demand';
import { useQuery } from '../state/query_hooks';
import type { AccountLink } from '../state/routes';
import { useView } from '../state/view_state';
import { kFirstAccountIntro, useFirstSetup, Welcome } from './first_visitor';
import { kRegistrationHints, LoginForm, SsoOnly, type Credentials, type FormProps } from './login_form';

const AccountLinkForm = lazyComponent(
  async () => (await import('./invitation_or_reset_link')).AccountLinkForm,
);
const SecondStep = lazyComponent(async () => (await import('../login_methods/second_step')).SecondStep);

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

function LoginOrRegister({ chat, logIn, ...form }: FormProps) {
  const [creating, setCreating] = useState(false);
  const [forgot, setForgot] = useState(false);
  const registrationHint = kRegistrationHints[chat.registration];
  const mode = creating ? 'create' : 'log_in';
  const setup = useFirstSetup(chat);
  const sso = chat.ssoLabel && <SsoButton purpose="log_in" />;
  if (chat.passwordsDisabled)
    return <SsoOnly mode="log_in" intro={undefined} sso={sso} onSubmit={logIn} {...form} />;
  if (chat.hasNoAccounts && !creating)
    return <Welcome registration={chat.registration} start={() => setCreating(true)} />;
  return (
    <>
      <LoginForm
        key={mode}
        mode={mode}
        intro={
          creating ? (registrationHint ?? (chat.hasNoAccounts ? kFirstAccountIntro : undefined)) : undefined
        }
        {...form}
        sso={sso}
        onSubmit={creating ? setup.register : logIn}
      >
        {setup.fields}
      </LoginForm>
      {creating ? (
        !chat.hasNoAccounts && (
          <FormLink before="Have an account?" click={() => setCreating(false)}>
            Log in
          </FormLink>
        )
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

const kChatInfoPoll_ms = 3_000;

// Loads the chat's information, and polls in two cases:
// - While the chat has no accounts, the screen shows a welcome page in place of the login form. The form must
//   appear without a reload once somebody has created an account.
// - Until a node has responded, the screen uses defaults, and so lacks the button for single sign-on.
function useChatInfo(accountLink: AccountLink | null): ChatInfo {
  const { access } = useView().app;
  const [polls, setPolls] = useState(0);
  const chat = useQuery(() => access.chatInfo(), [accountLink, polls]);
  useEffect(() => {
    const isLoaded = access.chat.peek() !== undefined;
    if (!chat || (isLoaded && !chat.hasNoAccounts)) return undefined;
    const timer = setTimeout(() => setPolls((count) => count + 1), kChatInfoPoll_ms);
    return () => clearTimeout(timer);
  }, [chat]);
  return chat ?? access.chat.value ?? { registration: 'open', hasNoAccounts: false, name: '' };
}

export function LoginLayout({ children }: { readonly children: ComponentChildren }) {
  const view = useView();
  return (
    <div class="login">
      <section class="login-about" aria-label="About Parley">
        <h2>Chat that keeps going.</h2>
        <QuorumFigure />
        <p>
          In a cluster, a message counts as sent once most of the servers have stored it. If a minority of
          them fail, nothing is lost and the conversation continues.
        </p>
      </section>
      <main class="login-form">
        {/* "door-card" is the class name of earlier releases. It stays for external scripts that select it. */}
        <div class="login-card door-card">
          <div class="login-brand">
            <Logo size={30} />
            <bdi>{view.app.access.chatName.value || 'Parley'}</bdi>
          </div>
          {children}
        </div>
      </main>
    </div>
  );
}

export function LoginScreen() {
  const view = useView();
  const session = view.app.session.value;
  const accountLink = view.accountLink.value;
  const [typed, setTyped] = useState<Credentials>({ name: '', password: '' });
  const [leaveNotice, setLeaveNotice] = useState<string>();
  const [pending, setPending] = useState<PendingLogin>();
  const chat = useChatInfo(accountLink);
  const formProps: FormProps = {
    chat,
    typed,
    change: (part) => setTyped((before) => ({ ...before, ...part })),
    logIn: async (name, password) => {
      const outcome = await view.app.logIn(name, password);
      if (outcome.ok) setPending(outcome.value);
      return outcome;
    },
  };
  const closeSecondStep = (reason?: string): void => {
    setPending(undefined);
    setLeaveNotice(reason);
    formProps.change({ password: '' });
  };
  const isFollowingLink = !chat.hasNoAccounts && (view.opened.value ?? view.linkedMessage.value) !== null;
  const notice =
    leaveNotice ??
    (session.kind === 'signed_out' ? session.notice : undefined) ??
    (view.isDeviceLogin.value ? 'Log in here first, then enter the code from your terminal.' : undefined) ??
    (isFollowingLink ? 'The link will open once you are logged in.' : undefined);
  // When an invitation or reset link is opened, call closeSecondStep(), which also clears the password field.
  // Otherwise text that was typed earlier could become the new password unnoticed.
  useLayoutEffect(() => {
    if (accountLink) closeSecondStep();
  }, [accountLink]);
  if (pending)
    return (
      <LoginLayout>
        <h1>Two-factor authentication</h1>
        <SecondStep pending={pending} done={() => closeSecondStep()} restart={closeSecondStep} />
      </LoginLayout>
    );
  return (
    <LoginLayout>
      {' '}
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
    </LoginLayout>
  );
}
