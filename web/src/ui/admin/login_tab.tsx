// The admin's "Login" tab: the login policy and the single sign-on provider.
import { useLayoutEffect, useState } from 'preact/hooks';
import { failure } from '../../model/common/outcomes';
import type { Admin } from '../../model/contract/accounts';
import type { LoginSettings, SsoProvider } from '../../model/contract/logins';
import { normalizeName } from '../account/account_validation';
import { ActionForm } from '../controls/action_form';
import { copyText } from '../controls/clipboard';
import { ConfirmButton } from '../controls/confirm_button';
import { ErrorNotice, SmallButton, Switch } from '../controls/form_controls';
import { Loaded } from '../controls/loaded';
import { Field } from '../controls/text_field';
import { WithLogins } from '../login_methods/with_logins';
import { useAction, useQuery } from '../state/query_hooks';
import { useView } from '../state/view_state';

const kMaxSessionHours = 8_760;
const kMaxSsoSessionHours = 720;

interface SectionProps {
  readonly admin: Admin;
  readonly settings: LoginSettings;
  readonly changed: () => void;
}

const isHours = (typed: string, max: number): boolean => /^\s*\d*\s*$/u.test(typed) && Number(typed) <= max;
const invalidHours = (max: number) =>
  failure('INVALID_ARGUMENT', `Enter the session length as a whole number of hours, up to ${max}.`);

// Holds a form's values, and tracks whether they have changed since they were saved.
function useFormValues<T extends object>(initial: T, changed: () => void) {
  const [typed, setTyped] = useState(initial);
  const [saved, setSaved] = useState<T>();
  const set =
    <K extends keyof T>(key: K) =>
    (value: T[K]): void =>
      setTyped((before) => ({ ...before, [key]: value }));
  const done = (): void => {
    setSaved(typed);
    changed();
  };
  return { typed, set, form: { done, status: saved === typed && 'Saved.' } };
}

function PolicyForm({ admin, settings, changed }: SectionProps) {
  const session = useView().app.session.value;
  const { typed, set, form } = useFormValues(
    {
      secondFactorRequired: settings.secondFactorRequired,
      hours: String(settings.maxSessionHours || ''),
      passwordsDisabled: settings.emergencyAdmin !== '',
      emergencyAdmin: settings.emergencyAdmin || (session.kind === 'signed_in' ? session.name : ''),
    },
    changed,
  );
  const emergencyAdmin = typed.passwordsDisabled ? normalizeName(typed.emergencyAdmin) : '';
  const save = async () =>
    isHours(typed.hours, kMaxSessionHours)
      ? admin.setLoginPolicy({
          secondFactorRequired: typed.secondFactorRequired,
          maxSessionHours: Number(typed.hours),
          emergencyAdmin,
        })
      : invalidHours(kMaxSessionHours);
  return (
    <ActionForm
      action="Save policy"
      isIncomplete={typed.passwordsDisabled && emergencyAdmin === ''}
      submit={save}
      {...form}
    >
      <Switch
        label="Require a second factor"
        hint="Everyone who logs in with a password must set up an authenticator app or a passkey."
        on={typed.secondFactorRequired}
        change={set('secondFactorRequired')}
      />
      <Switch
        label="Turn off passwords"
        disabled={!settings.provider && !typed.passwordsDisabled}
        hint={
          settings.provider
            ? "Everyone but one emergency admin must use single sign-on. People who haven't linked their account will need a reset link."
            : 'Set up single sign-on first.'
        }
        on={typed.passwordsDisabled}
        change={set('passwordsDisabled')}
      />
      {typed.passwordsDisabled && (
        <Field
          label="Emergency admin"
          name="emergency-admin"
          autocomplete="off"
          hint="This admin can still log in with a password, for example while the provider is down."
          value={typed.emergencyAdmin}
          change={set('emergencyAdmin')}
        />
      )}
      <Field
        label="Maximum session length in hours"
        name="max-session-hours"
        autocomplete="off"
        inputMode="numeric"
        placeholder="No limit"
        hint="People must log in again after this time. Bots aren't affected."
        value={typed.hours}
        change={set('hours')}
      />
    </ActionForm>
  );
}

function RedirectUri({ uri }: { readonly uri: string }) {
  const [status, setStatus] = useState('');
  const copy = async (): Promise<void> =>
    setStatus((await copyText(uri)) ? 'Copied.' : 'Select the URI and copy it.');
  return (
    <div class="created-link" role="group" aria-label="Redirect URI">
      <strong>Redirect URI</strong>
      <code class="mono">{uri}</code>
      <div class="buttons">
        <SmallButton click={() => void copy()}>Copy URI</SmallButton>
        <p role="status">{status}</p>
      </div>
      <p>
        Register this chat at your provider as a web application with this URI. If people open the chat at
        other addresses too, register each of them.
      </p>
    </div>
  );
}

const kNoProvider: SsoProvider = {
  issuer: '',
  clientId: '',
  label: '',
  scopes: '',
  admissionRule: '',
  adminRule: '',
  skipInvitation: false,
  sessionHours: 24,
};

const kProviderFields = {
  issuer: {
    label: 'Issuer URL',
    hint: 'Exactly as the provider publishes it, including any final slash.',
    placeholder: 'https://login.example.org',
  },
  clientId: { label: 'Client ID' },
  label: { label: 'Provider name', hint: 'Shown on the login button (optional).', maxLength: 64 },
  scopes: {
    label: 'Extra scopes',
    hint: 'Requested besides openid, profile and email. Separate them with spaces (optional).',
  },
  admissionRule: {
    label: 'Admission rule',
    hint: 'Only people with this claim can log in, and they need no invitation. For example groups=staff (optional).',
  },
  adminRule: {
    label: 'Admin rule',
    hint: 'At each login through the provider, people with this claim become admins, and others stop being admins, except the last admin and the emergency admin. For example groups=chat-admins (optional).',
  },
  hours: {
    label: 'Single sign-on session length in hours',
    hint: 'Someone who is removed at the provider keeps access for at most this long.',
    inputMode: 'numeric',
  },
} as const;

function ProviderForm({ admin, settings, changed }: SectionProps) {
  const stored = settings.provider ?? kNoProvider;
  const { typed, set, form } = useFormValues(
    { ...stored, secret: '', hours: String(stored.sessionHours) },
    changed,
  );
  const [issuer, clientId] = [typed.issuer.trim(), typed.clientId.trim()];
  const keepsSecret = settings.hasClientSecret && issuer === stored.issuer && clientId === stored.clientId;
  const save = async () => {
    const { secret, hours, ...provider } = typed;
    if (!isHours(hours, kMaxSsoSessionHours)) return invalidHours(kMaxSsoSessionHours);
    const rules = { admissionRule: provider.admissionRule.trim(), adminRule: provider.adminRule.trim() };
    return admin.setSsoProvider(
      { ...provider, ...rules, issuer, clientId, sessionHours: Number(hours) },
      secret.trim() || undefined,
    );
  };
  const field = (key: keyof typeof kProviderFields) => (
    <Field {...kProviderFields[key]} name={key} autocomplete="off" value={typed[key]} change={set(key)} />
  );
  return (
    <ActionForm
      action="Save provider"
      isIncomplete={issuer === '' || clientId === ''}
      submit={save}
      {...form}
    >
      {field('issuer')}
      {settings.provider && issuer !== stored.issuer && (
        <div class="notice">With another issuer, every account must be linked again.</div>
      )}
      {field('clientId')}
      <Field
        label="Client secret"
        name="client-secret"
        type="password"
        autocomplete="new-password"
        {...(keepsSecret && { hint: 'Leave this empty to keep the stored secret.' })}
        value={typed.secret}
        change={set('secret')}
      />
      {field('label')}
      {field('scopes')}
      {field('admissionRule')}
      <Switch
        label="Admit people without an invitation"
        hint="Without an admission rule, anyone who has an account at the provider can then join. Leave this off for a public provider."
        on={typed.skipInvitation}
        change={set('skipInvitation')}
      />
      {field('adminRule')}
      {field('hours')}
    </ActionForm>
  );
}

function ProviderSection(props: SectionProps) {
  const {
    admin,
    settings: { provider },
    changed,
  } = props;
  const { run, problem } = useAction();
  // Changing `formKey` makes Preact recreate the form with empty fields. This happens when the reloaded settings have
  // no provider. Adding a provider leaves `formKey` unchanged, so that the form keeps the focus and its "Saved."
  // status.
  const [formKey, setFormKey] = useState(0);
  const isOff = !provider;
  useLayoutEffect(() => {
    if (isOff) setFormKey((key) => key + 1);
  }, [isOff]);
  return (
    <section class="section">
      <h3>Single sign-on</h3>
      <div class="entry">
        <div>
          <p>
            {provider
              ? `On. People can log in with ${provider.label}.`
              : 'Off. Connect an OpenID Connect provider to let people log in with the accounts that they already have.'}
          </p>
        </div>
        {provider && (
          <ConfirmButton
            label="Turn off…"
            title="Turn off single sign-on?"
            text="The provider's settings are deleted. People who have no password will need a reset link to log in."
            action="Turn off"
            confirm={() => run(() => admin.setSsoProvider(), changed)}
          />
        )}
      </div>
      <ErrorNotice text={problem} />
      <WithLogins>{({ redirectUri }) => <RedirectUri uri={redirectUri} />}</WithLogins>
      <ProviderForm key={formKey} {...props} />
    </section>
  );
}

export function LoginTab({ admin }: { readonly admin: Admin }) {
  const { access } = useView().app;
  const [version, setVersion] = useState(0);
  const loaded = useQuery(() => admin.loginSettings(), [version]);
  const changed = (): void => {
    setVersion((before) => before + 1);
    void access.chatInfo();
  };
  return (
    <Loaded from={loaded}>
      {(settings) => (
        <>
          <section class="section">
            <h3>Login policy</h3>
            <PolicyForm admin={admin} settings={settings} changed={changed} />
          </section>
          <ProviderSection admin={admin} settings={settings} changed={changed} />
        </>
      )}
    </Loaded>
  );
}
