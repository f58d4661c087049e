// The interface through which the views use accounts, sessions, links and admin actions.
import type { ReadonlySignal } from '@preact/signals';
import type { Outcome, Person, ListPage } from './common';
import type { FileLimits } from './files';
import type { ClusterHealth } from './health';
import type { LoginPolicy, LoginSettings, SsoProvider } from './logins';

// A search for users by name, whose results are loaded page by page.
export interface PeopleSearch {
  readonly hasMore: boolean;
  loadMore(): Promise<Outcome<readonly Person[]>>;
  stop(): void; // Call this when the results are no longer needed.
}

export type Session =
  | { readonly kind: 'loading' }
  | { readonly kind: 'signed_out'; readonly notice?: string }
  | { readonly kind: 'signed_in'; readonly name: string; readonly id: bigint };

export type Registration = 'open' | 'invitation' | 'closed';
export type AccountStatus = 'member' | 'admin' | 'disabled';

export interface ManagedAccount extends Person {
  readonly status: AccountStatus;
  readonly hasSecondFactor: boolean;
  readonly ssoSubject: string; // The account's identity at the single sign-on provider. Empty if it is not linked.
}

export interface DeletedAccount extends Person {
  readonly createdAt: Date | undefined;
  readonly erased: boolean; // False if the account was only deleted.
  readonly messagesErased: boolean;
  readonly inProgress: boolean;
}

// For how many days messages are kept. Zero means forever.
export interface Retention {
  readonly chatDays: number;
  readonly roomDays: ReadonlyMap<bigint, number>; // By room id, for the rooms that have their own period.
}

export interface Link {
  readonly id: bigint;
  readonly resetsAccount: string; // The account whose password the link resets. Empty for an invitation.
  readonly createdBy: string; // Empty if the operator created the link.
  readonly expiresAt: Date | undefined;
  readonly usesLeft: number;
  readonly rooms?: readonly string[]; // The names of the rooms that an invited account joins.
}

export interface NewLink extends Link {
  readonly code: string; // The secret part of the link. The cluster returns it only once.
}

export interface DeviceSession {
  readonly id: string;
  readonly device: string; // `device` and `address` are empty if unknown.
  readonly address: string;
  readonly createdAt: Date | undefined;
  readonly usedAt: Date | undefined; // The time of last use. It can be up to a day out of date.
  readonly current: boolean;
}

export interface AuditLine {
  readonly description: string;
  readonly at: Date | undefined;
  readonly device: string;
  readonly address: string;
}

// What the login screen needs to know about the chat.
export interface ChatInfo {
  readonly registration: Registration;
  readonly hasNoAccounts: boolean; // The next person to register normally becomes the admin.
  readonly name: string; // Empty if the chat has no name.
  readonly ssoLabel?: string; // The name of the single sign-on provider, if there is one.
  readonly passwordsDisabled?: boolean; // Only the emergency admin may log in with a password.
  readonly secondFactorRequired?: boolean;
}

// Registration, invitation and reset links, and sessions.
export interface Access {
  registration(): Promise<Registration>; // Calls chatInfo(), and returns only the registration policy.
  // Loads the chat's information, and updates `chatName` and `chat`. If the call fails, returns the previous
  // result, or a default if no call has succeeded yet. The default says that anyone may register.
  chatInfo(): Promise<ChatInfo>;
  // The chat's name, which is loaded by chatInfo() and at each login. May be empty.
  readonly chatName: ReadonlySignal<string>;
  readonly chat: ReadonlySignal<ChatInfo | undefined>; // The last result of chatInfo() that came from a node.
  link(code: string): Promise<Outcome<Link>>;
  resetPassword(code: string, newPassword: string): Promise<Outcome>;
  // Lists the user's own sessions if `of` is absent.
  sessions(of?: Person): Promise<Outcome<ListPage<DeviceSession>>>;
  // Ends a session of the account `of`, or of the user if `of` is absent. Without `sessionId`, ends all of
  // that account's sessions except the one that makes the call.
  endSessions(of?: Person, sessionId?: string): Promise<Outcome>;
  readonly admin: ReadonlySignal<Admin | undefined>; // Defined while the account is known to be an admin.
  refreshAdminStatus(): Promise<void>; // Refreshes `admin`. No event reports a change of the account's status.
}

export interface Admin {
  registration(): Promise<Outcome<Registration>>;
  setRegistration(registration: Registration): Promise<Outcome>;
  setChatName(name: string): Promise<Outcome>;
  setDefaultRoom(roomId: bigint, isDefault: boolean): Promise<Outcome>;
  setFileLimits(limits: Partial<FileLimits>): Promise<Outcome>;
  invite(uses: number, days: number, roomIds?: readonly bigint[]): Promise<Outcome<NewLink>>;
  resetLink(person: Person): Promise<Outcome<NewLink>>;
  links(): Promise<Outcome<ListPage<Link>>>;
  revoke(linkId: bigint): Promise<Outcome>;
  people(typed: string, page: string): Promise<Outcome<ListPage<ManagedAccount>>>;
  setStatus(person: Person, status: AccountStatus): Promise<Outcome>;
  loginSettings(): Promise<Outcome<LoginSettings>>;
  setLoginPolicy(policy: LoginPolicy): Promise<Outcome>;
  // Without `provider`, turns single sign-on off. Without `clientSecret`, keeps the stored secret. A stored
  // secret cannot be kept if the issuer or the client id changes, so the call then fails.
  setSsoProvider(provider?: SsoProvider, clientSecret?: string): Promise<Outcome>;
  setSsoIdentity(person: Person, subject: string): Promise<Outcome>; // An empty subject unlinks the account.
  resetSecondFactors(person: Person): Promise<Outcome>;
  rename(person: Person, newName: string): Promise<Outcome>;
  erase(person: Person, withMessages: boolean): Promise<Outcome>;
  deletedAccounts(page: string): Promise<Outcome<ListPage<DeletedAccount>>>;
  deleteRoom(roomId: bigint): Promise<Outcome>;
  retention(): Promise<Outcome<Retention>>;
  // Sets a room's retention period, or the chat's if `roomId` is absent. If `days` is absent, the room uses
  // the chat's period again.
  setRetention(days: number | undefined, roomId?: bigint): Promise<Outcome>;
  auditLog(adminsOnly: boolean, page: string): Promise<Outcome<ListPage<AuditLine>>>;
  health(): Promise<Outcome<ClusterHealth>>;
}
