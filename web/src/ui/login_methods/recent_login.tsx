// Some actions need a recent login. If the cluster refuses one for that reason, the user logs in again in a dialog,
// and the action is repeated.
import { useEffect, useState } from 'preact/hooks';
import type { Outcome } from '../../model/contract/common';
import { kRecentLoginNeeded, type InterruptedAction, type PendingLogin } from '../../model/contract/logins';
import { ActionForm } from '../controls/action_form';
import { Dialog } from '../controls/dialog';
import { ErrorNotice } from '../controls/form_controls';
import { Loaded } from '../controls/loaded';
import { Field } from '../controls/text_field';
import { useView } from '../state/view_state';
import { SecondStep } from './second_step';
import { SsoButton } from './sso_button';
import { useOwnLogins, type OwnLogins } from './with_logins';

// Single sign-on reloads the page, which interrupts the action that needed the login. After the reload,
// resume() stores that action, and the action's view repeats it when the view opens again. If the view does
// not open within this time, the action is dropped, because running it later would surprise the user.
const kResumeWindow_ms = 30_000;

interface Question {
  readonly interrupted: InterruptedAction | undefined;
  readonly answer: (hasLoggedIn: boolean) => void;
}

function LoginChoices({ logins, methods, interrupted, answer }: OwnLogins & Question) {
  const { access, session } = useView().app;
  const [password, setPassword] = useState('');
  const [pending, setPending] = useState<PendingLogin>();
  const [problem, setProblem] = useState<string>();
  const restart = (notice?: string): void => {
    setPending(undefined);
    setPassword('');
    setProblem(notice);
  };
  if (pending) return <SecondStep pending={pending} done={() => answer(true)} restart={restart} />;
  // While passwords are off, offer the password field to every admin, because any of them might be the
  // emergency admin.
  const mayUsePassword =
    methods.hasPassword && (!access.chat.value?.passwordsDisabled || access.admin.value !== undefined);
  return (
    <>
      <p>To protect your account, log in again before you continue.</p>
      <ErrorNotice
        text={
          mayUsePassword || methods.ssoLinked
            ? problem
            : 'Your account currently has no way to log in. Ask an admin for a reset link.'
        }
      />
      {methods.ssoLinked && <SsoButton purpose="log_in_again" interrupted={interrupted} />}
      {mayUsePassword && (
        <ActionForm
          action="Confirm"
          isIncomplete={password === ''}
          submit={() => logins.logInAgain(password)}
          done={(next) => (next ? setPending(next) : answer(true))}
          cancel={() => answer(false)}
        >
          {/* This hidden field tells password managers which account the password belongs to. */}
          <input
            hidden
            readOnly
            autocomplete="username"
            value={session.value.kind === 'signed_in' ? session.value.name : ''}
          />
          <Field
            label="Password"
            name="password"
            type="password"
            autocomplete="current-password"
            first
            value={password}
            change={setPassword}
          />
        </ActionForm>
      )}
    </>
  );
}

function LoginDialog(question: Question) {
  const own = useOwnLogins();
  return (
    <Dialog title="Confirm it's you" ignoresBackdrop close={() => question.answer(false)}>
      <div class="dialog-body">
        <Loaded from={own}>{(loaded) => <LoginChoices {...loaded} {...question} />}</Loaded>
      </div>
    </Dialog>
  );
}

// Returns `guard`, which runs an action that may need a recent login, and `loginDialog`, which the caller must render
// outside of any form. Single sign-on reloads the page, which interrupts the action. To continue after the reload, name
// the action in guard's `interrupted` argument, and repeat it with useResumed().
export function useRecentLogin() {
  const [question, setQuestion] = useState<Question>();
  const guard = async <T,>(
    act: () => Promise<Outcome<T>>,
    interrupted?: InterruptedAction,
  ): Promise<Outcome<T>> => {
    const outcome = await act();
    if (outcome.ok || outcome.reason !== kRecentLoginNeeded) return outcome;
    const hasLoggedIn = await new Promise<boolean>((answer) => setQuestion({ interrupted, answer }));
    setQuestion(undefined);
    return hasLoggedIn
      ? act()
      : { ...outcome, message: "Nothing was changed, because you didn't log in again." };
  };
  return { guard, loginDialog: question && <LoginDialog {...question} /> };
}

let resumed: InterruptedAction | undefined;

// Passes an interrupted action to its view, which the caller is about to open.
export function resume(action: InterruptedAction | undefined): void {
  resumed = action;
  setTimeout(() => (resumed = undefined), kResumeWindow_ms);
}

export function useResumed(name: InterruptedAction['name'], repeat: (argument: string) => void): void {
  useEffect(() => {
    if (resumed?.name !== name) return;
    const { argument } = resumed;
    resumed = undefined;
    repeat(argument);
  }, []);
}
