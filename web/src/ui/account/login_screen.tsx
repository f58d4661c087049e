// The login screen: logging in, creating an account, and following an invitation or password reset link.
import { useEffect, useLayoutEffect, useState } from 'preact/hooks';
import type { ChatInfo, Link, Registration } from '../../model/contract/accounts';
import type { Outcome } from '../../model/contract/common';
import { Dialog } from '../controls/dialog';
import { ErrorNotice } from '../controls/form_controls';
import { Logo } from '../controls/icons';
import { useQuery } from '../state/query_hooks';
import type { AccountLink } from '../state/routes';
import { useView } from '../state/view_state';
import { kFirstAccountIntro, useFirstSetup, Welcome } from './first_visitor';
import { LoginForm, type Credentials, type LoginFormProps } from './login_form';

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
  readonly chat: ChatInfo;
}

function LoginOrRegister({ chat, ...form }: FormProps) {
  const { app } = useView();
  const [creating, setCreating] = useState(false);
  const [forgot, setForgot] = useState(false);
  const registrationHint = kRegistrationHints[chat.registration];
  const mode = creating ? 'create' : 'log_in';
  const setup = useFirstSetup(chat);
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
        onSubmit={(name, password) => (creating ? setup.register(name, password) : app.logIn(name, password))}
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

function introFor(link: Link | undefined, chat: ChatInfo): string {
  if (link?.resetsAccount)
    return `For ${link.resetsAccount}. If you're logged in on other devices, saving logs you out there.`;
  if (chat.hasNoAccounts) return kFirstAccountIntro;
  const inviter = link?.createdBy ? `${link.createdBy} invited you` : "You've been invited";
  const rooms = link?.rooms?.map((name) => `#${name}`).join(', ');
  return `${inviter} to this chat.${rooms ? ` You'll join ${rooms}.` : ''}`;
}

// The form for an invitation or password reset link. `leave` returns to the ordinary login form, optionally
// with a message to show there.
function AccountLinkForm({
  accountLink,
  leave,
  chat,
  typed,
  change,
}: FormProps & { readonly accountLink: AccountLink; readonly leave: (notice?: string) => void }) {
  const { app } = useView();
  const setup = useFirstSetup(chat);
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
      : setup.register(name, password, accountLink.code));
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
          intro={!resets && chat.registration === 'closed' ? kRegistrationHints.closed : introFor(link, chat)}
          typed={{ ...typed, name: link?.resetsAccount || typed.name }}
          change={change}
          onSubmit={onSubmit}
        >
          {setup.fields}
        </LoginForm>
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

// Shown when a user who is already logged in opens an invitation or reset link. That user may be the admin who created
// the link.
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

const kEmptyChatPoll_ms = 3_000;

// Loads the chat's information. While the chat has no accounts, the screen has no login form, so this hook
// polls until somebody has created an account.
function useChatInfo(accountLink: AccountLink | null): ChatInfo {
  const { access } = useView().app;
  const [polls, setPolls] = useState(0);
  const chat = useQuery(() => access.chatInfo(), [accountLink, polls]);
  useEffect(() => {
    if (!chat?.hasNoAccounts) return undefined;
    const timer = setTimeout(() => setPolls((count) => count + 1), kEmptyChatPoll_ms);
    return () => clearTimeout(timer);
  }, [chat]);
  return chat ?? { registration: 'open', hasNoAccounts: false, name: '' };
}

export function LoginScreen() {
  const view = useView();
  const session = view.app.session.value;
  const accountLink = view.accountLink.value;
  const [typed, setTyped] = useState<Credentials>({ name: '', password: '' });
  const [leaveNotice, setLeaveNotice] = useState<string>();
  const chat = useChatInfo(accountLink);
  const formProps: FormProps = {
    chat,
    typed,
    change: (part) => setTyped((before) => ({ ...before, ...part })),
  };
  const isFollowingLink = !chat.hasNoAccounts && (view.opened.value ?? view.linkedMessage.value) !== null;
  const notice =
    leaveNotice ??
    (session.kind === 'signed_out' ? session.notice : undefined) ??
    (isFollowingLink ? 'The link will open once you are logged in.' : undefined);
  // Clear the password field when an invitation or reset link is opened, so that text typed earlier cannot become the
  // new password unnoticed.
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
        {/* "door-card" is the class name of earlier releases, which browser scripts still select. */}
        <div class="login-card door-card">
          <div class="login-brand">
            <Logo size={30} />
            <bdi>{view.app.access.chatName.value || 'Parley'}</bdi>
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
