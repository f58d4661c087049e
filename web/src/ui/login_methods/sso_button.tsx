// The button that sends the browser to the single sign-on provider. It renders nothing while single sign-on is off.
import type { SsoRequest } from '../../model/contract/logins';
import { ErrorNotice } from '../controls/form_controls';
import { useAction } from '../state/query_hooks';
import { useView } from '../state/view_state';

export function SsoButton(request: Omit<SsoRequest, 'fragment'>) {
  const { app } = useView();
  const { run, problem } = useAction();
  const label = app.access.chat.value?.ssoLabel;
  const begin = async () => {
    const logins = await app.logins();
    return logins.ok ? logins.value.beginSso({ ...request, fragment: location.hash }) : logins;
  };
  if (!label) return null;
  return (
    <>
      <button
        type="button"
        class="button button-main sso-button"
        onClick={() => run(begin, (url) => location.assign(url))}
      >
        Log in with {label}
      </button>
      <ErrorNotice text={problem} />
    </>
  );
}
