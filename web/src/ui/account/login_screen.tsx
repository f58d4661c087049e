// The login screen: logging in, creating an account, and following an invitation or password reset link.
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Link, Registration } from '../../model/contract/accounts';
import type { Outcome } from '../../model/contract/common';
import { useAnswer } from '../state/query_hooks';
import { Problem } from '../controls/form_controls';
import { Dialog } from '../controls/dialog';
import { Field } from '../controls/text_field';
import { Logo } from '../controls/icons';
import { kNameRule, kPasswordRule, nameOf, nameProblem, passwordProblem } from './account_validation';
import type { Ticket } from '../state/routes';
import { useView } from '../state/view_state';

interface Problems { readonly name?: string; readonly password?: string; readonly form?: string }

function problemsOf(outcome: Extract<Outcome, { ok: false }>): Problems {
  if (outcome.reason === 'ALREADY_EXISTS' || outcome.field === 'name') return { name: outcome.message };
  if (outcome.field === 'password' || outcome.field === 'new_password') return { password: outcome.message };
  return { form: outcome.message };
}

interface Typed { readonly name: string; readonly password: string }

const kForms = {
  log_in: { title: 'Log in', action: 'Log in', acting: 'Logging in…' },
  create: { title: 'Create an account', action: 'Create account', acting: 'Creating…' },
  reset: { title: 'Choose a new password', action: 'Save and log in', acting: 'Saving…' },
};

interface DoorFormProps {
  readonly mode: keyof typeof kForms;
  readonly lead: string | undefined;
  readonly typed: Typed; // Owned by the parent, so that it survives a switch between the forms.
  readonly change: (typed: Partial<Typed>) => void;
  readonly enter: (name: string, password: string) => Promise<Outcome>;
}

function DoorForm({ mode, lead, typed, change, enter }: DoorFormProps) {
  const { title, action, acting } = kForms[mode];
  const isNew = mode !== 'log_in'; // Whether the user is choosing a new password.
  const { name, password } = typed;
  const form = useRef<HTMLFormElement>(null);
  // Do not take the focus on a phone, where the keyboard would cover half of the page.
  useEffect(() => { if (matchMedia('(hover: hover)').matches) form.current?.querySelector<HTMLElement>('input:not([hidden])')?.focus(); }, []);
  const [problems, setProblems] = useState<Problems>({});
  const [busy, setBusy] = useState(false);
  const [attempts, setAttempts] = useState(0);

  const checked = (): Problems => {
    const aboutName = nameProblem(name);
    const aboutPassword = isNew ? passwordProblem(password) : password === '' ? 'Enter your password.' : null;
    return { ...(aboutName !== null && { name: aboutName }), ...(aboutPassword !== null && { password: aboutPassword }) };
  };
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (busy) return;
    let found = checked();
    if (Object.keys(found).length === 0) {
      setBusy(true);
      const outcome = await enter(nameOf(name), password);
      setBusy(false);
      if (outcome.ok) return;
      found = problemsOf(outcome);
    }
    setProblems(found);
    setAttempts((count) => count + 1);
  };
  return (
    <form ref={form} onSubmit={(event) => { void submit(event); }} noValidate>
      <h1>{title}</h1>
      {lead !== undefined && <p>{lead}</p>}
      <Problem text={problems.form} />
      {mode === 'reset' ? <input hidden readOnly name="username" autocomplete="username" value={name} /> /* For password managers. */ : (
        <Field label="Name" name="username" value={name} autocomplete="username" error={problems.name} {...(isNew && { hint: kNameRule })}
          focusRequest={problems.name !== undefined ? attempts : 0} change={(value) => { change({ name: value }); setProblems({}); }} />
      )}
      <Field label={mode === 'reset' ? 'New password' : 'Password'} name="password" type="password" value={password} autocomplete={isNew ? 'new-password' : 'current-password'} error={problems.password}
        {...(isNew && { hint: kPasswordRule })} focusRequest={problems.name === undefined && problems.password !== undefined ? attempts : 0}
        change={(value) => { change({ password: value }); setProblems({}); }} />
      <button type="submit" class="button button-main" disabled={busy}>{busy ? acting : action}</button>
    </form>
  );
}

// Illustrates what "sent" means: three of five nodes have stored the message.
function QuorumFigure() {
  const nodes = [{ x: 150, y: 40 }, { x: 262, y: 60 }, { x: 358, y: 112 }, { x: 262, y: 164 }, { x: 150, y: 184 }];
  return (
    <svg class="login-figure" viewBox="0 0 400 224" role="img" aria-label="A message is sent to five servers. Two are down, but three have stored it, so it is safe.">
      {nodes.map((node, index) => <path key={index} class={index < 3 ? 'wire wire-stored' : 'wire'} stroke-dasharray={index < 3 ? 'none' : '3 5'} d={`M34 112 ${String(node.x)} ${String(node.y)}`} />)}
      <circle cx="34" cy="112" r="7" fill="#e9eefa" />
      {nodes.map((node, index) => (
        <g key={index}>
          <circle class={index < 3 ? 'ring-stored' : 'ring'} cx={node.x} cy={node.y} r="15" stroke-dasharray={index < 3 ? 'none' : '3 4'} />
          {index < 3 && <path class="tick" d={`m${String(node.x - 5)} ${String(node.y + 0.5)} 3.5 3.5 6.5-7.5`} />}
        </g>
      ))}
    </svg>
  );
}

const kNoEntry: Partial<Record<Registration, string>> = { invitation: 'Ask an admin for an invitation link.', closed: "This chat isn't accepting new accounts." };

function OtherWay({ before, click, children }: { readonly before?: string; readonly click: () => void; readonly children: string }) {
  return <p class="login-hint">{before} <button type="button" class="text-button" onClick={click}>{children}</button></p>;
}

interface WayProps extends Pick<DoorFormProps, 'typed' | 'change'> { readonly registration: Registration }

function WithoutTicket({ registration, ...form }: WayProps) {
  const { app } = useView();
  const [creating, setCreating] = useState(false);
  const [forgot, setForgot] = useState(false);
  const noEntry = kNoEntry[registration];
  const mode = creating ? 'create' : 'log_in';
  return (
    <>
      <DoorForm key={mode} mode={mode} lead={creating ? noEntry : undefined} {...form} enter={(name, password) => (creating ? app.register(name, password) : app.logIn(name, password))} />
      {creating ? <OtherWay before="Have an account?" click={() => { setCreating(false); }}>Log in</OtherWay> : (
        <div class="login-links">
          {noEntry === undefined ? <OtherWay before="New here?" click={() => { setCreating(true); }}>Create an account</OtherWay> : <p class="login-hint">New here? {noEntry}</p>}
          <OtherWay click={() => { setForgot(!forgot); }}>Forgot your password?</OtherWay>
          <p class="login-hint" role="status">{forgot && 'Ask an admin of this chat for a password reset link.'}</p>
        </div>
      )}
    </>
  );
}

function leadOf(link: Link | undefined): string {
  if (link?.resets) return `For ${link.resets}. Saving a new password logs you out on all other devices.`;
  return link?.createdBy ? `${link.createdBy} invited you to this chat.` : "You've been invited to this chat.";
}

// `leave` returns to the ordinary login form, optionally with a message to show there.
function WithTicket({ ticket, leave, registration, typed, change }: WayProps & { readonly ticket: Ticket; readonly leave: (why?: string) => void }) {
  const { app } = useView();
  const [tries, setTries] = useState(0);
  const answer = useAnswer(() => app.access.link(ticket.code), [tries]);
  useEffect(() => { if (answer?.ok === false && answer.reason === 'LINK_NOT_FOUND') leave(answer.message); }, [answer]);
  const link = answer?.ok ? answer.value : undefined;
  const resets = link ? link.resets !== '' : ticket.kind === 'reset';
  const enter = async (name: string, password: string): Promise<Outcome> => {
    const outcome = await (resets ? app.access.resetPassword(ticket.code, password) : app.register(name, password, ticket.code));
    if (!outcome.ok) return outcome;
    const isIn = !resets || (await app.logIn(name, password)).ok;
    change({ name });
    leave(isIn ? undefined : 'Your password has been changed. Log in with the new password.');
    return outcome;
  };
  return (
    <>
      {link !== undefined || !resets
        ? <DoorForm mode={resets ? 'reset' : 'create'} lead={!resets && registration === 'closed' ? kNoEntry.closed : leadOf(link)} typed={{ ...typed, name: link?.resets || typed.name }} change={change} enter={enter} />
        : answer?.ok === false
          ? <><Problem text={answer.message} /><OtherWay click={() => { setTries(tries + 1); }}>Try again</OtherWay></>
          : <p role="status">Checking the link…</p>}
      <OtherWay before={resets ? 'Know your password?' : 'Have an account?'} click={() => { leave(); }}>Log in</OtherWay>
    </>
  );
}

// Shown when a logged-in user opens a link, for example the admin who created it.
export function TicketInside({ ticket }: { readonly ticket: Ticket }) {
  const { app, dropTicket } = useView();
  const session = app.session.value;
  const answer = useAnswer(() => app.access.link(ticket.code), [ticket.code]);
  if (session.kind !== 'signed_in') return null;
  const purpose = ticket.kind === 'invite' ? 'creates a new account' : `sets a new password${answer?.ok ? ` for ${answer.value.resets}` : ''}`;
  return (
    <Dialog title={`You're logged in as ${session.name}`} close={dropTicket}>
      <div class="dialog-body">
        <p>{answer?.ok === false ? answer.message : `This link ${purpose}. To use it here, log out first.`}</p>
        <div class="dialog-actions">
          <button type="button" class="button" data-first-focus onClick={dropTicket}>Stay logged in</button>
          {answer?.ok !== false && <button type="button" class="button button-main" onClick={() => { void app.logOut(); }}>Log out and continue</button>}
        </div>
      </div>
    </Dialog>
  );
}

export function Door() {
  const view = useView();
  const session = view.app.session.value;
  const ticket = view.ticket.value;
  const [typed, setTyped] = useState<Typed>({ name: '', password: '' });
  const [left, setLeft] = useState<string>();
  const registration = useAnswer(() => view.app.access.registration(), [ticket]) ?? 'open';
  const way: WayProps = { registration, typed, change: (part) => { setTyped((before) => ({ ...before, ...part })); } };
  const why = left ?? (session.kind === 'signed_out' ? session.why : undefined);
  // Clear the password when a link is opened, so that text typed earlier cannot become the new password
  // unnoticed.
  useLayoutEffect(() => { if (ticket) way.change({ password: '' }); }, [ticket]);
  return (
    <div class="login">
      <section class="login-about" aria-label="About Parley">
        <h2>Chat that keeps going.</h2>
        <QuorumFigure />
        <p>Every message is stored on several servers before it counts as sent. If some of them fail, nothing is lost and the conversation continues.</p>
      </section>
      <main class="login-form">
        <div class="door-card">
          <div class="login-brand"><Logo size={30} />Parley</div>
          {ticket === null && why !== undefined && <div class="notice" role="status">{why}</div>}
          {ticket === null ? <WithoutTicket {...way} /> : <WithTicket key={ticket.code} ticket={ticket} leave={(said) => { setLeft(said); view.dropTicket(); }} {...way} />}
        </div>
      </main>
    </div>
  );
}
