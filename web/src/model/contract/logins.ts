// The interface through which the views use second factors and single sign-on (SSO).
import type { Outcome } from './common';

// The reason of a failure that the user can fix by logging in again.
export const kRecentLoginNeeded = 'RECENT_LOGIN_NEEDED';

// A login whose password was correct, and that still needs a second factor.
export interface PendingLogin {
  readonly name: string;
  readonly ticket: string;
  readonly hasTotp: boolean;
  readonly passkeyIds: readonly Uint8Array[];
  readonly passkeyChallenge: Uint8Array;
}

export interface SecondFactor {
  readonly id: bigint;
  readonly passkey: boolean; // False for an authenticator app.
  readonly label: string;
  readonly createdAt: Date | undefined;
}

export interface LoginMethods {
  readonly hasPassword: boolean;
  readonly ssoLinked: boolean;
  readonly factors: readonly SecondFactor[];
  readonly recoveryCodesLeft: number;
  readonly mustAddFactor: boolean;
}

export interface AddedFactor {
  readonly recoveryCodes: readonly string[]; // Empty unless this is the account's first factor.
  // If the user added the factor during a pending login, that login is now complete and has a session. This
  // method then switches to that session. Call it only after the user has saved the recovery codes, because
  // the switch closes the login screen, which shows those codes.
  finish(): Promise<void>;
}

// The setup of one second factor.
export interface Enrollment {
  readonly totpSecret: string;
  readonly totpUri: string;
  addApp(code: string): Promise<Outcome<AddedFactor>>;
  addPasskey(label: string): Promise<Outcome<AddedFactor>>; // Must be called from a click handler.
}

// An action that needed a recent login, and that the views repeat when the browser returns from the provider.
export interface InterruptedAction {
  readonly name:
    'add_factor' | 'remove_factor' | 'create_recovery_codes' | 'unlink' | 'end_sessions' | 'approve_device';
  readonly argument: string;
}

// Describes why the app sends the browser to the single sign-on provider. The app saves this object until the
// browser returns.
export interface SsoRequest {
  // 'log_in_again' replaces the current session with a new session of the same account. The new session
  // counts as a recent login.
  readonly purpose: 'log_in' | 'log_in_again' | 'link';
  readonly fragment: string; // The URL fragment to return to.
  readonly linkCode?: string | undefined; // The code of an invitation or reset link.
  readonly interrupted?: InterruptedAction | undefined;
}

// Returned when a person's first login through the provider creates an account, and the user must choose its
// name.
export interface NameRequest {
  // The login name that was tried for the new account, but that another account already has. This is the
  // name that the provider suggested, or the name last passed to `choose`. Empty if the provider suggested no
  // usable name.
  readonly takenName: string;
  choose(name: string): Promise<Outcome<NameRequest | undefined>>;
}

export interface SsoResult {
  readonly request: SsoRequest | undefined; // Undefined if this browser did not begin the login.
  readonly outcome: Outcome<NameRequest | undefined>;
}

// When a function of this interface completes a login, it switches to the new session. It also logs out of
// the previous session, if there is one.
export interface Logins {
  methods(): Promise<Outcome<LoginMethods>>;
  passkeyProblem(): string | undefined; // Explains why passkeys cannot be used in this browser or at this address.
  logInAgain(password: string): Promise<Outcome<PendingLogin | undefined>>;
  completeWithCode(pending: PendingLogin, code: string): Promise<Outcome>; // Also takes a recovery code.
  completeWithPasskey(pending: PendingLogin): Promise<Outcome>; // Must be called from a click handler.
  beginEnrollment(pending?: PendingLogin): Promise<Outcome<Enrollment>>;
  removeFactor(id: bigint): Promise<Outcome>;
  createRecoveryCodes(): Promise<Outcome<readonly string[]>>;
  readonly redirectUri: string;
  beginSso(request: SsoRequest): Promise<Outcome<string>>; // Returns the URL of the provider's login page.
  finishSso(query: string): Promise<SsoResult>; // Takes the query string of the provider's redirect.
  unlinkSso(): Promise<Outcome>;
  approveDevice(userCode: string): Promise<Outcome>;
}

// `SsoProvider` in api.proto describes the fields.
export interface SsoProvider {
  readonly issuer: string;
  readonly clientId: string;
  readonly label: string;
  readonly scopes: string;
  readonly admissionRule: string;
  readonly adminRule: string;
  readonly skipInvitation: boolean;
  readonly sessionHours: number;
}

export interface LoginPolicy {
  readonly secondFactorRequired: boolean;
  readonly maxSessionHours: number; // Zero if there is no limit.
  readonly emergencyAdmin: string; // Empty while everyone may log in with a password.
}

export interface LoginSettings extends LoginPolicy {
  readonly provider?: SsoProvider | undefined;
  readonly hasClientSecret: boolean;
}
