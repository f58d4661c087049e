// The dialog at #/device, in which the user approves a login of the command-line client. The client shows a
// code, which the user must type into the dialog. The dialog never takes that code from the URL. Otherwise an
// attacker could send a link with the code of the attacker's own client, and one click could log that client
// in to the user's account.
import { useState } from 'preact/hooks';
import type { Logins } from '../../model/contract/logins';
import { ActionForm } from '../controls/action_form';
import { Dialog } from '../controls/dialog';
import { ErrorNotice } from '../controls/form_controls';
import { Field } from '../controls/text_field';
import { useAction } from '../state/query_hooks';
import { useView } from '../state/view_state';
import { useRecentLogin, useResumed } from './recent_login';
import { WithLogins } from './with_logins';

function Approval({ logins, close }: { readonly logins: Logins; readonly close: () => void }) {
  const session = useView().app.session.value;
  const [code, setCode] = useState('');
  const [isApproved, setApproved] = useState(false);
  const { guard, loginDialog } = useRecentLogin();
  const resumed = useAction();
  const approve = (typed: string) =>
    guard(() => logins.approveDevice(typed), { name: 'approve_device', argument: typed });
  useResumed('approve_device', (typed) => {
    setCode(typed);
    resumed.run(
      () => approve(typed),
      () => setApproved(true),
    );
  });
  if (isApproved)
    return (
      <>
        <p role="status">Login approved. You can return to your terminal.</p>
        <div class="dialog-actions">
          <button ref={(button) => button?.focus()} type="button" class="button button-main" onClick={close}>
            Done
          </button>
        </div>
      </>
    );
  return (
    <>
      <ActionForm
        action="Approve login"
        isIncomplete={code.trim() === ''}
        submit={() => approve(code)}
        done={() => setApproved(true)}
        cancel={close}
      >
        <p>
          Enter the code that <code class="mono">parley login --browser</code> shows, to log it in as{' '}
          <b>{session.kind === 'signed_in' && session.name}</b>.
        </p>
        <div class="notice">
          <span>
            <strong>Only enter a code from your own terminal.</strong> If someone sent you a code, entering it
            gives them full access to your account.
          </span>
        </div>
        <Field
          label="Code"
          name="device-code"
          autocomplete="off"
          placeholder="XXXX-XXXX-XXXX"
          first
          value={code}
          change={setCode}
        />
        <ErrorNotice text={resumed.problem} />
      </ActionForm>
      {loginDialog}
    </>
  );
}

export function DeviceLogin() {
  const view = useView();
  const close = (): void => {
    history.replaceState(null, '', '#/');
    view.syncFromUrl();
  };
  return (
    <Dialog title="Log in on the command line" close={close}>
      <div class="dialog-body">
        <WithLogins>{(logins) => <Approval logins={logins} close={close} />}</WithLogins>
      </div>
    </Dialog>
  );
}
