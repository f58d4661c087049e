// The screen that finishes a login when the single sign-on provider has sent the browser back.
import { batch } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import { failure } from '../../model/common/outcomes';
import type { Logins, NameRequest, SsoRequest, SsoResult } from '../../model/contract/logins';
import { ActionForm } from '../controls/action_form';
import { ErrorNotice } from '../controls/form_controls';
import { Field } from '../controls/text_field';
import { resume } from '../login_methods/recent_login';
import { WithLogins } from '../login_methods/with_logins';
import { appUrl } from '../state/routes';
import { useView, type View } from '../state/view_state';
import { kNameRule, nameProblem, normalizeName } from './account_validation';
import { LoginLayout } from './login_screen';

// Navigates back to the screen that the user was on before going to the provider. If the user came from an
// invitation or reset link, and the login has used up that link, this function opens the start screen
// instead.
function leave(view: View, request: SsoRequest | undefined, hasSucceeded: boolean): void {
  const isLinkUsedUp = hasSucceeded && request?.linkCode !== undefined;
  history.replaceState(null, '', (!isLinkUsedUp && request?.fragment) || '#/');
  batch(() => {
    view.syncFromUrl();
    view.isSsoReturn.value = false;
    if (!hasSucceeded) return;
    if (request?.purpose === 'link') view.showToast('Your account is now linked to single sign-on.');
    if (request?.purpose !== 'log_in_again') return;
    resume(request.interrupted);
    if (!view.isDeviceLogin.peek()) view.dialog.value = 'settings';
  });
}

interface NameChoiceProps {
  readonly request: NameRequest;
  readonly done: (next: NameRequest | undefined) => void;
  readonly cancel: () => void;
}

function NameChoice({ request, ...form }: NameChoiceProps) {
  const passwordsDisabled = useView().app.access.chat.value?.passwordsDisabled;
  const [name, setName] = useState('');
  const submit = async () => {
    const problem = nameProblem(name);
    return problem === null ? request.choose(normalizeName(name)) : failure('INVALID_ARGUMENT', problem);
  };
  return (
    <ActionForm action="Create account" submit={submit} {...form}>
      <h1>Choose a name</h1>
      {request.takenName !== '' && (
        <div class="notice" role="status">
          <span>
            <strong>An account named {request.takenName} already exists.</strong> If it's yours, don't create
            another one.{' '}
            {passwordsDisabled
              ? 'Ask an admin for a link to claim it.'
              : 'Cancel, log in with your password, and link it in Settings. If you have no password, ask an admin for a link to claim it.'}
          </span>
        </div>
      )}
      <Field
        label="Name"
        name="username"
        autocomplete="off"
        hint={kNameRule}
        first
        value={name}
        change={setName}
      />
    </ActionForm>
  );
}

function Steps({ logins }: { readonly logins: Logins }) {
  const view = useView();
  const [result, setResult] = useState<SsoResult>();
  const advance = (next: SsoResult): void => {
    if (next.outcome.ok && !next.outcome.value) leave(view, next.request, true);
    else setResult(next);
  };
  useEffect(() => {
    const query = location.search;
    history.replaceState(null, '', appUrl());
    void view.app.access.chatInfo();
    void logins.finishSso(query).then(advance);
  }, []);
  if (!result) return <p role="status">Logging in…</p>;
  const { request, outcome } = result;
  const goBack = (): void => leave(view, request, false);
  if (outcome.ok)
    return outcome.value ? (
      <NameChoice
        request={outcome.value}
        done={(value) => advance({ request, outcome: { ok: true, value } })}
        cancel={goBack}
      />
    ) : null;
  return (
    <>
      <h1>{request?.purpose === 'link' ? "Couldn't link your account" : "Couldn't log you in"}</h1>
      <ErrorNotice text={outcome.message} />
      <button type="button" class="button button-main" onClick={goBack}>
        Go back
      </button>
    </>
  );
}

export function SsoReturn() {
  return (
    <LoginLayout>
      <WithLogins>{(logins) => <Steps logins={logins} />}</WithLogins>
    </LoginLayout>
  );
}
