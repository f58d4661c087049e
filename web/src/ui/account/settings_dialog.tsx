// The settings dialog: profile, appearance, notifications, files, sessions, login methods, and deleting the
// account.
import { useEffect, useState } from 'preact/hooks';
import type { Theme } from '../../model/contract/app';
import type { Outcome } from '../../model/contract/common';
import { Avatar } from '../controls/avatar';
import { Dialog } from '../controls/dialog';
import { RadioGroup, ErrorNotice, Switch } from '../controls/form_controls';
import { Field } from '../controls/text_field';
import { FileSettings } from '../files/storage_settings';
import { LoginMethodSettings } from '../login_methods/login_method_settings';
import { useOwnLogins } from '../login_methods/with_logins';
import { useView } from '../state/view_state';
import { kPasswordRule, passwordProblem } from './account_validation';
import { NotificationSettings } from './notification_settings';
import { ProfileForm } from './profile_form';
import { Sessions, type SessionChanges } from './session_list';

function Appearance() {
  const { settings } = useView().app;
  return (
    <section class="section">
      <h3>Appearance</h3>
      <RadioGroup<Theme>
        label="Appearance"
        options={{ system: 'Match system', light: 'Light', dark: 'Dark' }}
        chosen={settings.theme.value}
        choose={(theme) => {
          settings.theme.value = theme;
        }}
      />
      <h3>Reading</h3>
      <Switch
        label="Mark messages as read when I see them"
        hint="When this is off, messages stay unread and others can't see that you've read them."
        on={settings.markRead.value}
        change={(on) => {
          settings.markRead.value = on;
        }}
      />
    </section>
  );
}

interface PasswordProblems {
  readonly old?: string;
  readonly next?: string;
  readonly form?: string;
  readonly done?: true;
}

// Assigns the cluster's error to the field that it concerns.
function passwordProblemsOf({ field, reason, message }: Extract<Outcome, { ok: false }>): PasswordProblems {
  if (field === 'new_password') return { next: message };
  const isOldPassword = field === 'password' || reason === 'UNAUTHENTICATED' || reason === 'WRONG_PASSWORD';
  return isOldPassword ? { old: message } : { form: message };
}

function validatePasswords(old: string, next: string): PasswordProblems {
  const newPasswordError = passwordProblem(next);
  return {
    ...(old === '' && { old: 'Enter your password.' }),
    ...(newPasswordError !== null && { next: newPasswordError }),
  };
}

function usePasswordChange(changed: () => void) {
  const view = useView();
  const [old, setOld] = useState('');
  const [next, setNext] = useState('');
  const [problems, setProblems] = useState<PasswordProblems>({});
  const [busy, setBusy] = useState(false);
  const [attempts, setAttempts] = useState(0);
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    let found = validatePasswords(old, next);
    if (Object.keys(found).length === 0 && !busy) {
      setBusy(true);
      const outcome = await view.app.changePassword(old, next);
      setBusy(false);
      if (outcome.ok) {
        setOld('');
        setNext('');
        setProblems({ done: true });
        changed();
        return;
      }
      found = passwordProblemsOf(outcome);
    }
    setProblems(found);
    setAttempts((count) => count + 1);
  };
  return { old, setOld, next, setNext, problems, setProblems, busy, attempts, submit };
}

function ChangePassword({ changed }: { readonly changed: () => void }) {
  const { old, setOld, next, setNext, problems, setProblems, busy, attempts, submit } =
    usePasswordChange(changed);
  return (
    <section class="section">
      <h3>Change password</h3>
      <form
        onSubmit={(event) => {
          void submit(event);
        }}
        noValidate
      >
        <ErrorNotice text={problems.form} />
        <div role="status">
          {problems.done === true && (
            <div class="notice">Password changed. You've been logged out on all other devices.</div>
          )}
        </div>
        <Field
          label="Current password"
          name="password"
          type="password"
          autocomplete="current-password"
          value={old}
          error={problems.old}
          focusRequest={problems.old !== undefined ? attempts : 0}
          change={(value) => {
            setOld(value);
            setProblems({});
          }}
        />
        <Field
          label="New password"
          name="new-password"
          type="password"
          autocomplete="new-password"
          hint={kPasswordRule}
          value={next}
          error={problems.next}
          focusRequest={problems.old === undefined && problems.next !== undefined ? attempts : 0}
          change={(value) => {
            setNext(value);
            setProblems({});
          }}
        />
        <div class="dialog-actions">
          <button type="submit" class="button" disabled={busy}>
            {busy ? 'Changing…' : 'Change password'}
          </button>
        </div>
      </form>
    </section>
  );
}

function DeleteAccountForm({ cancel }: { readonly cancel: () => void }) {
  const view = useView();
  const [password, setPassword] = useState('');
  const [problem, setProblem] = useState<string | undefined>(undefined);
  const [busy, setBusy] = useState(false);
  const [attempts, setAttempts] = useState(0);
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (busy) return;
    let found: string | undefined = 'Enter your password.';
    if (password !== '') {
      setBusy(true);
      const outcome = await view.app.deleteAccount(password);
      setBusy(false);
      if (outcome.ok) {
        // When a session ends, the URL can keep the room that was on screen, so that the next login shows
        // that room again. Nobody will log in to this account again, so remove the room from the URL.
        view.reset(false);
        return;
      }
      found = outcome.message;
    }
    setProblem(found);
    setAttempts((count) => count + 1);
  };
  return (
    <form
      onSubmit={(event) => {
        void submit(event);
      }}
      noValidate
    >
      <Field
        label="Password"
        name="delete-password"
        type="password"
        autocomplete="current-password"
        value={password}
        error={problem}
        focusRequest={attempts + 1}
        change={(value) => {
          setPassword(value);
          setProblem(undefined);
        }}
      />
      <div class="dialog-actions">
        <button type="button" class="button" onClick={cancel}>
          Cancel
        </button>
        <button type="submit" class="button button-danger" disabled={busy}>
          {busy ? 'Deleting…' : 'Permanently delete account'}
        </button>
      </div>
    </form>
  );
}

function DeleteAccount() {
  const [isConfirming, setConfirming] = useState(false);
  return (
    <section class="section">
      <h3>Delete account</h3>
      <p>
        This deletes every direct message you received, for both you and the sender. Recipients keep the
        messages you sent. You can't undo this.
      </p>
      {!isConfirming ? (
        <div class="dialog-actions">
          <button type="button" class="button" onClick={() => setConfirming(true)}>
            Delete account…
          </button>
        </div>
      ) : (
        <DeleteAccountForm cancel={() => setConfirming(false)} />
      )}
    </section>
  );
}

function AccountSettings({ count, changed }: SessionChanges) {
  const own = useOwnLogins(count);
  // Assume that the account has a password as long as its login methods are unknown. They stay unknown if the
  // node runs an older release that cannot report them.
  const hasPassword = !own?.ok || own.value.methods.hasPassword;
  return (
    <>
      {hasPassword && <ChangePassword changed={changed} />}
      {own?.ok && <LoginMethodSettings {...own.value} changed={changed} />}
      {own?.ok === false && (
        <section class="section">
          <h3>Two-factor authentication</h3>
          <p>{own.message}</p>
        </section>
      )}
      {hasPassword ? (
        <DeleteAccount />
      ) : (
        <section class="section">
          <h3>Delete account</h3>
          <p>To have your account deleted, ask an admin of this chat.</p>
        </section>
      )}
    </>
  );
}

export function SettingsDialog() {
  const view = useView();
  const session = view.app.session.value;
  const [busy, setBusy] = useState(false);
  const [problem, setProblem] = useState<string | undefined>(undefined);
  // Counts the changes that this dialog makes to the account's sessions, password and login methods, so that
  // the sections below reload their data after each one. For example, the list of sessions must be reloaded
  // after a password change, because that change ends the account's other sessions.
  const [count, setCount] = useState(0);
  const sessions = { count, changed: () => setCount((before) => before + 1) };
  useEffect(() => {
    void view.app.access.refreshAdminStatus();
  }, [view]);
  const logOut = async (): Promise<void> => {
    setBusy(true);
    const outcome = await view.app.logOut();
    setBusy(false);
    if (outcome.ok) view.dialog.value = null;
    else setProblem(outcome.message);
  };
  if (session.kind !== 'signed_in') return null;
  return (
    <Dialog
      title="Settings"
      close={() => {
        view.dialog.value = null;
      }}
    >
      <div class="dialog-body">
        <section class="section">
          <div class="title-row">
            <Avatar name={session.name} id={session.id} size={40} />
            <span class="title-row-text">{session.name}</span>
            <button
              type="button"
              class="button button-small"
              disabled={busy}
              onClick={() => {
                void logOut();
              }}
            >
              {busy ? 'Logging out…' : 'Log out'}
            </button>
          </div>
          <ErrorNotice text={problem} />
          {view.app.queuedCount.value > 0 && (
            <p>
              Some messages haven't been sent yet. If you log out, those with attachments will be discarded.
            </p>
          )}
          <ProfileForm />
        </section>
        <Appearance />
        <NotificationSettings sessions={sessions} />
        <FileSettings />
        <section class="section">
          <h3>Active sessions</h3>
          <Sessions changes={sessions} />
        </section>
        <AccountSettings {...sessions} />
      </div>
    </Dialog>
  );
}
