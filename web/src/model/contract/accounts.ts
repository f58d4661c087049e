// The interface through which the views use accounts, sessions, links and admin actions.
import type { ReadonlySignal } from '@preact/signals';
import type { Outcome, Person, ListPage } from './common';
import type { FileLimits } from './files';
import type { ClusterHealth } from './health';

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
  readonly hasNoAccounts: boolean; // The next account to be created becomes the admin.
  readonly name: string; // Empty if the chat has no name.
}

// Registration, invitation and reset links, and sessions.
export interface Access {
  registration(): Promise<Registration>; // For the login screen. Returns 'open' if the call fails.
  chatInfo(): Promise<ChatInfo>; // Reports open registration if the call fails. Also updates `chatName`.
  // The chat's name, which is loaded by chatInfo() and at each login. May be empty.
  readonly chatName: ReadonlySignal<string>;
  link(code: string): Promise<Outcome<Link>>;
  resetPassword(code: string, newPassword: string): Promise<Outcome>;
  // Lists the user's own sessions if `of` is absent.
  sessions(of?: Person): Promise<Outcome<ListPage<DeviceSession>>>;
  // Without `sessionId`, ends every session except the current one.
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
  auditLog(adminsOnly: boolean, page: string): Promise<Outcome<ListPage<AuditLine>>>;
  health(): Promise<Outcome<ClusterHealth>>;
}
