// Lets a user who is logged in add a second factor.
import { useState } from 'preact/hooks';
import type { Enrollment } from '../../model/contract/logins';
import { Dialog } from '../controls/dialog';
import { ErrorNotice } from '../controls/form_controls';
import { useAction } from '../state/query_hooks';
import { EnrollmentSteps, type FactorKind } from './enrollment';
import { useRecentLogin, useResumed } from './recent_login';
import { useOwnLogins, type OwnLogins } from './with_logins';

const kTitles = { app: 'Set up an authenticator app', passkey: 'Add a passkey' };

// Returns `add`, which starts the setup, and `setup`, which the caller must render. `closed` is called when the setup
// ends, whether or not a factor was added.
export function useAddFactor({ logins, methods }: OwnLogins, closed: () => void) {
  const { run, problem } = useAction();
  const { guard, loginDialog } = useRecentLogin();
  const [begun, setBegun] = useState<{ enrollment: Enrollment; kind: FactorKind | undefined }>();
  const interrupted = (kind?: FactorKind) => ({ name: 'add_factor', argument: kind ?? '' }) as const;
  // Adding a factor needs a recent login, so the user may have to log in again first. This function opens the
  // setup after such a login. It skips the setup if the account got its first factor during that login, which
  // can happen in a chat that requires a second factor.
  const openAfterLogin = async (enrollment: Enrollment, kind?: FactorKind): Promise<void> => {
    const now = await logins.methods();
    if (methods.factors.length === 0 && now.ok && now.value.factors.length > 0) closed();
    else setBegun({ enrollment, kind });
  };
  const add = (kind?: FactorKind): void => {
    let attempts = 0; // guard() makes a second attempt only after the user has logged in again.
    const begin = () => {
      attempts += 1;
      return logins.beginEnrollment();
    };
    run(
      () => guard(begin, interrupted(kind)),
      (enrollment) => (attempts > 1 ? void openAfterLogin(enrollment, kind) : setBegun({ enrollment, kind })),
    );
  };
  useResumed('add_factor', (kind) => add(kind === 'app' || kind === 'passkey' ? kind : undefined));
  const close = (): void => {
    setBegun(undefined);
    closed();
  };
  const setup = (
    <>
      <ErrorNotice text={problem} />
      {begun && (
        <Dialog
          title={begun.kind ? kTitles[begun.kind] : 'Add a second factor'}
          ignoresBackdrop
          close={close}
        >
          <div class="dialog-body">
            <EnrollmentSteps
              {...begun}
              logins={logins}
              guard={(act) => guard(act, interrupted(begun.kind))}
              done={close}
              cancel={close}
            />
          </div>
        </Dialog>
      )}
      {loginDialog}
    </>
  );
  return { add, setup };
}

function Prompt({ changed, ...own }: OwnLogins & { readonly changed: () => void }) {
  const [isDismissed, setDismissed] = useState(false);
  const { add, setup } = useAddFactor(own, changed);
  if (isDismissed) return null;
  return (
    <Dialog title="This chat requires a second factor" close={() => setDismissed(true)}>
      <div class="dialog-body">
        <p>
          Protect your account with an authenticator app or a passkey. You'll need one at your next login. If
          you've just created your account, you'll be logged out after 15 minutes without one.
        </p>
        {setup}
        <div class="dialog-actions">
          <button type="button" class="button" onClick={() => setDismissed(true)}>
            Not now
          </button>
          <button type="button" class="button button-main" data-first-focus onClick={() => add()}>
            Set up now
          </button>
        </div>
      </div>
    </Dialog>
  );
}

// Asks the user to add a second factor if the account needs one. Render this component only in a chat that
// requires a second factor, because the component makes API calls to find out whether the account needs one.
export function FactorPrompt() {
  const [version, setVersion] = useState(0);
  const own = useOwnLogins(version);
  if (!own?.ok || !own.value.methods.mustAddFactor) return null;
  return <Prompt {...own.value} changed={() => setVersion(version + 1)} />;
}
