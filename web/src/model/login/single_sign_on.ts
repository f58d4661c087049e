// Logs in through the single sign-on provider. During a login, the browser leaves the web app for the
// provider's site, so each attempt is saved in localStorage. An attempt is identified by its OAuth `state`
// parameter, so several tabs can log in at once. All tabs share localStorage, so a login can also finish in
// another tab. That happens if the provider logs the user in through a link in an email.
import { LoginService, type FinishSsoRequest } from '../../gen/parley/v1/on_demand_pb';
import { kProviderTimeouts } from '../accounts/login_admin';
import { readJson } from '../browser/platform';
import { done, failure, toFailure, toOutcome } from '../common/outcomes';
import type { Outcome } from '../contract/common';
import type { SsoRequest, SsoResult } from '../contract/logins';
import {
  currentAccount,
  discardSession,
  separateCaller,
  switchSession,
  type LoginContext,
} from './session_switch';

const kAttemptsKey = 'parley.ssoAttempts';
const kAttemptLifetime_ms = 15 * 60_000;

const methods = LoginService.method;

interface SavedAttempt {
  readonly state: string | null;
  readonly attempt: string;
  readonly request: SsoRequest;
  readonly accountId: string | undefined; // The account that was logged in when the attempt began.
  readonly begun_ms: number;
}

export function refusalText(parameters: URLSearchParams): string {
  const error = parameters.get('error');
  if (error === 'access_denied') return 'The login was canceled, or the provider denied access to this chat.';
  const advice =
    error === 'invalid_scope'
      ? 'Ask an admin to check "Extra scopes" in the settings for single sign-on.'
      : 'Try again, and tell an admin if the error persists.';
  return `The provider reported an error (${parameters.get('error_description') ?? error ?? ''}). ${advice}`;
}

export class SingleSignOn {
  readonly redirectUri: string;
  readonly #context: LoginContext;

  constructor(context: LoginContext) {
    this.#context = context;
    this.redirectUri = `${context.platform.origin}/`;
  }

  begin(request: SsoRequest): Promise<Outcome<string>> {
    const message = {
      redirectUri: this.redirectUri,
      linkCode: request.linkCode ?? '',
      linkAccount: request.purpose === 'link',
    };
    const accountId = currentAccount(this.#context)?.id.toString();
    return toOutcome(
      this.#callerFor(request).read(methods.beginSso, message, kProviderTimeouts),
      ({ url, attempt }) => {
        const state = new URL(url).searchParams.get('state');
        this.#save([...this.#saved(), { state, attempt, request, accountId, begun_ms: Date.now() }]);
        return url;
      },
    );
  }

  async finish(query: string): Promise<SsoResult> {
    const parameters = new URLSearchParams(query);
    const [state, code] = [parameters.get('state') ?? '', parameters.get('code')];
    const all = this.#saved();
    const saved = all.find((each) => each.state === state);
    this.#save(all.filter((each) => each !== saved));
    // Anyone can forge the provider's redirect URL. So if this browser did not begin the login, ignore the
    // URL's content, including its error text.
    if (!saved)
      return {
        request: undefined,
        outcome: failure(
          'LOGIN_EXPIRED',
          'This login has expired, was already used, or began in another browser. Please start again.',
        ),
      };
    return {
      request: saved.request,
      outcome:
        code === null
          ? failure('SSO_REJECTED', refusalText(parameters))
          : await this.#complete(saved, { state, code }),
    };
  }

  async #complete(
    saved: SavedAttempt,
    fields: Partial<Pick<FinishSsoRequest, 'state' | 'code' | 'name'>>,
  ): Promise<SsoResult['outcome']> {
    try {
      const { session, attempt, takenName } = await this.#callerFor(saved.request).read(
        methods.finishSso,
        { ...fields, attempt: saved.attempt },
        kProviderTimeouts,
      );
      // A user logs in again when an action needs a recent login, and the views then repeat that action.
      // Reject a login to another account, so that the action is not repeated for the wrong account.
      if (saved.request.purpose === 'log_in_again' && session?.account?.id.toString() !== saved.accountId) {
        if (session) await discardSession(this.#context, session.token);
        return failure(
          'SSO_REJECTED',
          "You're logged in at the provider as someone else. Switch accounts there, and try again.",
        );
      }
      if (attempt !== '')
        return {
          ok: true,
          value: { takenName, choose: (name) => this.#complete({ ...saved, attempt }, { name }) },
        };
      await switchSession(this.#context, session);
      return done;
    } catch (error) {
      return toFailure(error);
    }
  }

  #callerFor({ purpose }: SsoRequest) {
    return purpose === 'link' ? this.#context.caller : separateCaller(this.#context);
  }

  #saved(): SavedAttempt[] {
    return readJson<SavedAttempt[]>(this.#context.platform.keyValue, kAttemptsKey, []);
  }

  #save(attempts: readonly SavedAttempt[]): void {
    const valid = attempts.filter(({ begun_ms }) => Date.now() - begun_ms < kAttemptLifetime_ms);
    this.#context.platform.keyValue.set(kAttemptsKey, valid.length > 0 ? JSON.stringify(valid) : null);
  }
}
