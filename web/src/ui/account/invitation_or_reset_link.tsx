// What the user sees after opening an invitation or password reset link.
import { useEffect, useState } from 'preact/hooks';
import type { ChatInfo, Link } from '../../model/contract/accounts';
import type { Outcome } from '../../model/contract/common';
import { Dialog } from '../controls/dialog';
import { ErrorNotice, FormLink } from '../controls/form_controls';
import { SsoButton } from '../login_methods/sso_button';
import { useQuery } from '../state/query_hooks';
import type { AccountLink } from '../state/routes';
import { useView } from '../state/view_state';
import { kFirstAccountIntro, useFirstSetup } from './first_visitor';
import { kRegistrationHints, LoginForm, SsoOnly, type FormProps } from './login_form';

function introFor(link: Link | undefined, chat: ChatInfo): string {
  if (link?.resetsAccount && chat.ssoLabel)
    return `For ${link.resetsAccount}. Logging in with ${chat.ssoLabel} links this account to your identity there.`;
  if (link?.resetsAccount)
    return `For ${link.resetsAccount}. If you're logged in on other devices, saving logs you out there.`;
  if (chat.hasNoAccounts) return kFirstAccountIntro;
  const inviter = link?.createdBy ? `${link.createdBy} invited you` : "You've been invited";
  const rooms = link?.rooms?.map((name) => `#${name}`).join(', ');
  return `${inviter} to this chat.${rooms ? ` You'll join ${rooms}.` : ''}`;
}

// The form for an invitation or password reset link. `leave` returns to the ordinary login form, optionally
// with a message to show there.
export function AccountLinkForm({
  accountLink,
  leave,
  chat,
  typed,
  change,
  logIn,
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
    const isLoggedIn = !resets || (await logIn(name, password)).ok;
    change({ name });
    leave(isLoggedIn ? undefined : 'Your password has been changed. Log in with the new password.');
    return outcome;
  };
  const Form = chat.passwordsDisabled ? SsoOnly : LoginForm;
  return (
    <>
      {link !== undefined || !resets ? (
        <Form
          sso={chat.ssoLabel && <SsoButton purpose="log_in" linkCode={accountLink.code} />}
          mode={resets ? 'reset' : 'create'}
          intro={!resets && chat.registration === 'closed' ? kRegistrationHints.closed : introFor(link, chat)}
          typed={{ ...typed, name: link?.resetsAccount || typed.name }}
          change={change}
          onSubmit={onSubmit}
        >
          {setup.fields}
        </Form>
      ) : lookup?.ok === false ? (
        <>
          <ErrorNotice text={lookup.message} />
          <FormLink click={() => setTries(tries + 1)}>Try again</FormLink>
        </>
      ) : (
        <p role="status">Checking the link…</p>
      )}
      <FormLink
        before={resets && !chat.passwordsDisabled ? 'Know your password?' : 'Have an account?'}
        click={() => leave()}
      >
        Log in
      </FormLink>
    </>
  );
}

// Shown when a user who is already logged in opens an invitation or reset link. The dialog lets the user stay
// logged in, because the user may be the admin who created the link for somebody else.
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
