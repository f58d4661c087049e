// The interface between the model and the views. Views read its signals and call its methods. `createApp()`
// creates the implementation, once per tab.
import type { ReadonlySignal, Signal } from '@preact/signals';

import type { ShownFile, Tray } from './files';
import type { Room, Team } from './team';

// The delivery status of one of the user's own messages.
// - queued: it waits in the outbox, for a connection or for earlier messages.
// - sending: the first attempt is in flight.
// - asking_again: an attempt got no response, so it is being retried with the same request id.
// - committed: a response or an event has confirmed it, so it is on a majority of the disks.
// - read: the recipient has read it.
// - failed: it was refused or given up, and `failure` holds the reason.
export type Mark = 'queued' | 'sending' | 'asking_again' | 'committed' | 'read' | 'failed';

// The beginning of a quoted message. `sender` is empty if that message no longer exists.
export interface Quoted {
  readonly messageId: bigint;
  readonly sender: string;
  readonly senderId: bigint;
  readonly text: string;
}

export interface Reaction {
  readonly emoji: string;
  readonly count: number;
  readonly names: readonly string[]; // The first 20 users who reacted.
  readonly mine: boolean;
}

export interface ShownMessage {
  // Stays the same from the outbox to the committed message, so that the list keeps the same DOM element.
  readonly key: string;
  readonly id?: bigint; // The log position. Absent until the message is committed.
  readonly requestId?: string;
  readonly mine: boolean;
  readonly senderId: bigint;
  readonly body: string;
  readonly at?: Date; // The cluster's timestamp. Absent until the message is committed.
  readonly mark?: Mark; // Only on the user's own messages.
  readonly unread: boolean; // Only true for received messages.
  readonly failure?: string; // Why sending failed, as a sentence for the user.
  readonly canRetry?: boolean; // Whether a failed message can be retried.
  readonly sender?: string; // Absent until the message is committed.
  readonly replyTo?: Quoted | undefined;
  readonly files?: readonly ShownFile[];
  readonly hasOnlyFiles?: boolean; // If true, `body` lists the file names.
  readonly edited?: boolean;
  readonly retracted?: boolean;
  readonly pinned?: boolean;
  readonly reactions?: readonly Reaction[];
  readonly mentions?: { readonly ids: readonly bigint[]; readonly all: boolean; readonly me: boolean };
}

export interface ConversationRow {
  readonly key: string;
  readonly id?: bigint; // Absent until the first message is committed.
  readonly peer: string; // An account name, or # followed by a room name.
  readonly room?: Room;
  readonly peerId?: bigint;
  readonly peerGone: boolean; // The other account was deleted, so the conversation is read-only.
  readonly lastLine: string;
  readonly lastAt?: Date;
  readonly lastMine: boolean;
  readonly lastSender?: string; // Only for rooms.
  readonly unread: number; // Zero for a muted room.
  readonly queued: number; // The number of messages in the outbox.
}

// The state of the connection. Brief interruptions are not reported to the views.
// - live: a heartbeat has confirmed that the cluster accepts writes.
// - read_only: a node responds, but the cluster accepts no writes.
// - reconnecting: no node responds.
// - offline: the browser reports that it has no network.
export type Connection =
  | { readonly kind: 'connecting' }
  | { readonly kind: 'live'; readonly node: string }
  | { readonly kind: 'reconnecting' }
  | { readonly kind: 'read_only' }
  | { readonly kind: 'offline' };

// The result of a user action. On failure, `unknown` means that the action may still have taken effect.
// `reason` is the reason from ErrorInfo, or one that the web app sets, such as UNAVAILABLE or SIGNED_OUT.
// `message` is a sentence for the user, and `field` names the invalid input.
export type Outcome<T = undefined> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly unknown: boolean; readonly reason: string; readonly message: string; readonly field?: string };

// The unread messages that the user has not yet had on screen. `above` and `below` count the loaded ones
// before and after the message window.
export interface Unseen {
  readonly above: number;
  readonly shown: ReadonlySet<string>; // The keys of those inside the message window.
  readonly below: number;
}

// One open conversation. It shows a window of at most 300 messages, oldest first, followed by its messages in
// the outbox.
export interface Timeline {
  // The key of its ConversationRow. It changes once, when the first message is committed.
  readonly key: ReadonlySignal<string>;
  readonly conversationId: ReadonlySignal<bigint | undefined>;
  readonly peer: ReadonlySignal<string>;
  readonly peerId: ReadonlySignal<bigint | undefined>;
  readonly peerGone: ReadonlySignal<boolean>;
  readonly messages: ReadonlySignal<readonly ShownMessage[]>; // When one end grows, the other end is trimmed.
  readonly hasOlder: ReadonlySignal<boolean>;
  readonly hasNewer: ReadonlySignal<boolean>; // True if the window ends before the newest message.
  readonly unseen: ReadonlySignal<Unseen>;
  readonly newBelow: ReadonlySignal<number>; // Equal to unseen.below.
  readonly loading: ReadonlySignal<'older' | 'newer' | 'first' | null>;
  // Why the last load failed. The load is retried automatically.
  readonly error: ReadonlySignal<string | null>;
  // The key of the message above which the "New messages" divider is drawn. This is the first message that was unread
  // on opening, or at the last jumpToFirstUnread().
  readonly newLineBefore: ReadonlySignal<string | null>;
  loadOlder(): Promise<void>;
  loadNewer(): Promise<void>;
  jumpToNewest(): Promise<void>;
  jumpToFirstUnread(): Promise<void>; // Moves the window and the "New messages" divider to the first unseen message.
  // Moves the window to a message of any age. Call it only after the first load.
  jumpTo(id: bigint): Promise<Outcome>;
  // Sends `body`, untrimmed, with the tray's files, and clears the draft and the tray. Does nothing if both
  // are empty.
  send(body: string, replyTo?: Quoted): void;
  retry(key: string): void; // Queues a failed message again, with the same request id.
  discard(key: string): void; // Removes a failed or queued message from the outbox.
  remove(keys: readonly string[]): Promise<Outcome>; // Deletes messages for this account only.
  // Reports messages that are visible in a focused window. They are marked as read in batches, unless that
  // setting is off.
  seen(ids: readonly bigint[]): void;
  skipUnread(): void; // Treats all unseen messages as seen.
  readonly draft: Signal<string>; // Saved per conversation. It survives reloads and is shared between tabs.
  readonly tray: Tray;
  // A warning if the browser cannot save or update the outbox, for any conversation.
  readonly storageProblem: ReadonlySignal<string | null>;
  close(): void;
}

export interface ClusterNode {
  readonly id: number;
  readonly role: 'leader' | 'follower' | 'candidate' | 'unknown';
  readonly voter: boolean;
  readonly peerAddr: string;
  readonly clientAddr: string;
  readonly httpAddr: string;
  readonly matchIndex: bigint;
  readonly lag: number; // The number of entries by which it trails the commit index.
  readonly lastContactMs?: number;
  readonly healthy: boolean;
  readonly diskFull?: boolean; // As far as the reporting node knows.
  readonly asked: boolean; // Whether this is the node that reported the status.
}

export interface LeaderChange {
  readonly term: bigint;
  readonly leaderId: number;
  readonly at: Date;
  readonly gapMs?: number; // How long the cluster accepted no writes.
}

export interface ClusterView {
  readonly clusterId: string;
  readonly nodes: readonly ClusterNode[]; // Sorted by id.
  readonly leaderId: number; // Zero if there is no leader.
  readonly term: bigint;
  readonly commitIndex: bigint;
  readonly appliedIndex: bigint; // The applied index of the reporting node.
  readonly writable: boolean;
  readonly disksFull?: boolean; // Too many nodes have full disks, so nothing new can be written.
  readonly ageMs?: number;
  readonly writesPerSecond: readonly number[]; // Up to 60 samples, one per second, oldest first.
  readonly leaderChanges: readonly LeaderChange[]; // Newest first.
  readonly askedNode: string; // The origin of the reporting node.
  readonly askedId: number;
  readonly version: string;
  readonly reachable: boolean; // If false, no node responds and the other fields are the last known values.
}

export interface Person {
  readonly name: string;
  readonly id: bigint;
  readonly displayName?: string;
}

// A search for users by name, whose results are loaded page by page.
export interface PeopleSearch {
  readonly hasMore: boolean;
  more(): Promise<Outcome<readonly Person[]>>;
  stop(): void; // Call this when the results are no longer needed.
}

export type Session =
  | { readonly kind: 'loading' }
  | { readonly kind: 'signed_out'; readonly why?: string }
  | { readonly kind: 'signed_in'; readonly name: string; readonly id: bigint };

export type Registration = 'open' | 'invitation' | 'closed';
export type Standing = 'member' | 'admin' | 'disabled';

export interface Member extends Person {
  readonly standing: Standing;
}

export interface Link {
  readonly id: bigint;
  readonly resets: string; // The account whose password the link resets. Empty for an invitation.
  readonly createdBy: string; // Empty if the operator created the link.
  readonly expiresAt: Date | undefined;
  readonly usesLeft: number;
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
  readonly sentence: string;
  readonly at: Date | undefined;
  readonly device: string;
  readonly address: string;
}

export interface Listed<T> {
  readonly items: readonly T[];
  readonly next?: string; // The token of the next page. Empty or absent on the last page.
  readonly caveat?: string; // Explains to the user why the list may be incomplete.
}

// Registration, invitation and reset links, and sessions.
export interface Access {
  registration(): Promise<Registration>; // For the login screen. Returns 'open' if the call fails.
  link(code: string): Promise<Outcome<Link>>;
  resetPassword(code: string, newPassword: string): Promise<Outcome>;
  // Lists the user's own sessions if `of` is absent.
  sessions(of?: Person): Promise<Outcome<Listed<DeviceSession>>>;
  // Without `sessionId`, ends every session except the current one.
  endSessions(of?: Person, sessionId?: string): Promise<Outcome>;
  readonly admin: ReadonlySignal<Admin | undefined>; // Defined while the account is known to be an admin.
  checkStanding(): Promise<void>; // Refreshes `admin`. No event reports a change of the account's status.
}

export interface Admin {
  registration(): Promise<Outcome<Registration>>;
  setRegistration(registration: Registration): Promise<Outcome>;
  invite(uses: number, days: number): Promise<Outcome<NewLink>>;
  resetLink(person: Person): Promise<Outcome<NewLink>>;
  links(): Promise<Outcome<Listed<Link>>>;
  revoke(linkId: bigint): Promise<Outcome>;
  people(typed: string, page: string): Promise<Outcome<Listed<Member>>>;
  setStanding(person: Person, standing: Standing): Promise<Outcome>;
  auditLog(adminsOnly: boolean, page: string): Promise<Outcome<Listed<AuditLine>>>;
}

export type Theme = 'system' | 'light' | 'dark';

// The browser's permission for notifications. 'default' means that the user has not been asked yet.
// 'insecure' means that the web app is served over plain HTTP, where browsers allow none.
export type Permission = 'default' | 'granted' | 'denied' | 'insecure' | 'unsupported';

export interface Notifications {
  readonly permission: ReadonlySignal<Permission>;
  ask(): Promise<void>; // Must be called from a click handler.
  chime(): boolean; // Plays a sound. Returns false if the browser does not let this tab play sounds.
}

export interface App {
  readonly session: ReadonlySignal<Session>;
  readonly connection: ReadonlySignal<Connection>;
  // Rooms by name, followed by direct conversations, newest first.
  readonly conversations: ReadonlySignal<readonly ConversationRow[]>;
  // Distinguishes an empty list from one that has not loaded yet.
  readonly conversationsLoaded: ReadonlySignal<boolean>;
  readonly hasMoreConversations: ReadonlySignal<boolean>;
  loadMoreConversations(): Promise<void>;
  readonly totalUnread: ReadonlySignal<number>;
  readonly queuedCount: ReadonlySignal<number>;
  // Whether a submitted message exists only in memory, and would be lost if the tab closed.
  hasUnsaved(): boolean;
  readonly settings: { readonly markRead: Signal<boolean>; readonly theme: Signal<Theme>; readonly notify: Signal<boolean>; readonly sound: Signal<boolean> };
  readonly notifications: Notifications;
  readonly access: Access;
  readonly team: ReadonlySignal<Team | undefined>; // Defined while a user is logged in.
  register(name: string, password: string, invitation?: string): Promise<Outcome>;
  logIn(name: string, password: string): Promise<Outcome>;
  logOut(): Promise<Outcome>;
  changePassword(oldPassword: string, newPassword: string): Promise<Outcome>;
  deleteAccount(password: string): Promise<Outcome>;
  // Takes part of a name, or a glob. An empty string finds all users.
  searchPeople(typed: string): PeopleSearch;
  open(peer: { readonly name: string; readonly id?: bigint; readonly conversationId?: bigint }): Timeline;
  cluster(): { readonly view: ReadonlySignal<ClusterView | null>; readonly stop: () => void };
}

export const kMaxBodyBytes = 16_384;
export const kMaxShownMessages = 300;
