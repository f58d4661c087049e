// What the page's views see of the model: signals to read, methods to call. Nothing here touches the DOM.
// `createApp()` of model/app.ts makes the one App of a page.
import type { ReadonlySignal, Signal } from '@preact/signals';

import type { ShownFile, Tray } from './files/contract';
import type { Room, Team } from './team';

// Of a message of one's own. queued: waits in the outbox (offline, or others are before it). sending: the first attempt
// is under way. asking_again: an attempt ended without an answer, so the outcome is unknown; the same request_id is
// being asked again. committed: an answer carried its position, or the feed showed it: it is on a majority of disks.
// read: its recipient has read it. failed: refused for good, or given up; `failure` says why.
export type Mark = 'queued' | 'sending' | 'asking_again' | 'committed' | 'read' | 'failed';

// The beginning of a message. Without a sender: it is gone.
export interface Quoted {
  readonly messageId: bigint;
  readonly sender: string;
  readonly senderId: bigint;
  readonly text: string;
}

export interface Reaction {
  readonly emoji: string;
  readonly count: number;
  readonly names: readonly string[]; // the first 20
  readonly mine: boolean;
}

export interface ShownMessage {
  readonly key: string; // stable from the moment it is typed to the end: the element of the list keeps its key
  readonly id?: bigint; // its position, once it is committed
  readonly requestId?: string;
  readonly mine: boolean;
  readonly senderId: bigint;
  readonly body: string;
  readonly at?: Date; // by the cluster; absent until committed
  readonly mark?: Mark; // of one's own messages only
  readonly unread: boolean; // received and not read yet
  readonly failure?: string; // a sentence for people
  readonly canRetry?: boolean; // failed, and `retry` makes sense
  readonly sender?: string; // once it is committed
  readonly replyTo?: Quoted | undefined;
  readonly files?: readonly ShownFile[];
  readonly hasOnlyFiles?: boolean; // then `body` is their names
  readonly edited?: boolean;
  readonly retracted?: boolean;
  readonly pinned?: boolean;
  readonly reactions?: readonly Reaction[];
  readonly mentions?: { readonly ids: readonly bigint[]; readonly all: boolean; readonly me: boolean };
}

export interface ConversationRow {
  readonly key: string;
  readonly id?: bigint; // absent: nothing is committed in it yet
  readonly peer: string; // an account's name, or # and a room's
  readonly room?: Room;
  readonly peerId?: bigint;
  readonly peerGone: boolean; // its account was deleted: it can be read, not written to
  readonly lastLine: string;
  readonly lastAt?: Date;
  readonly lastMine: boolean;
  readonly lastSender?: string; // in a room
  readonly unread: number; // 0 in a muted room
  readonly queued: number; // waiting in the outbox
}

// live: a heartbeat said that writes work. read_only: a node is reached, and says that the cluster takes no writes.
// reconnecting: no node answers. offline: the browser says so. Trouble that is over within a moment is not told.
export type Connection =
  | { readonly kind: 'connecting' }
  | { readonly kind: 'live'; readonly node: string }
  | { readonly kind: 'reconnecting' }
  | { readonly kind: 'read_only' }
  | { readonly kind: 'offline' };

// What became of one action. `unknown`: it may or may not have happened. `reason`: ErrorInfo's, or UNAVAILABLE, or one
// of the page's own (SIGNED_OUT). `message`: a sentence for people. `field`: which input is wrong.
export type Outcome<T = undefined> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly unknown: boolean; readonly reason: string; readonly message: string; readonly field?: string };

// Received messages that are unread and were not before the reader's eyes yet. `above`, `below`: of those that are loaded,
// before and behind the window.
export interface Unseen {
  readonly above: number;
  readonly shown: ReadonlySet<string>; // their keys
  readonly below: number;
}

// One open conversation: a window of at most 300 messages on it, oldest first, what is in the outbox at the end.
export interface Timeline {
  readonly key: ReadonlySignal<string>; // that of its ConversationRow; changes once, when the first message is committed
  readonly conversationId: ReadonlySignal<bigint | undefined>;
  readonly peer: ReadonlySignal<string>;
  readonly peerId: ReadonlySignal<bigint | undefined>;
  readonly peerGone: ReadonlySignal<boolean>;
  readonly messages: ReadonlySignal<readonly ShownMessage[]>; // as one end grows the other is dropped
  readonly hasOlder: ReadonlySignal<boolean>;
  readonly hasNewer: ReadonlySignal<boolean>; // the window does not reach the newest message
  readonly unseen: ReadonlySignal<Unseen>;
  readonly newBelow: ReadonlySignal<number>; // unseen.below
  readonly loading: ReadonlySignal<'older' | 'newer' | 'first' | null>;
  readonly error: ReadonlySignal<string | null>; // why the last load failed; it is tried again by itself
  readonly newLineBefore: ReadonlySignal<string | null>; // key of the first message that was unread when it was opened, or gone to
  loadOlder(): Promise<void>;
  loadNewer(): Promise<void>;
  jumpToNewest(): Promise<void>;
  jumpToFirstUnread(): Promise<void>; // the window goes to the first unseen message, and newLineBefore with it
  jumpTo(id: bigint): Promise<Outcome>; // the window goes to this message, however old; after the first load
  send(body: string, replyTo?: Quoted): void; // empties draft and tray; trimmed of nothing; nothing happens if both are empty
  retry(key: string): void; // with the same request_id, where the outcome is unknown
  discard(key: string): void; // takes a failed or queued one out of the outbox
  remove(keys: readonly string[]): Promise<Outcome>; // from one's own view
  seen(ids: readonly bigint[]): void; // in view in a focused window: marks read in batches, unless the setting is off
  skipUnread(): void; // all that is unseen counts as seen
  readonly draft: Signal<string>; // kept per conversation: through failover, reload and in two tabs
  readonly tray: Tray;
  readonly storageProblem: ReadonlySignal<string | null>; // the browser cannot save or update the outbox, in any conversation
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
  readonly lag: number; // entries behind the commit index
  readonly lastContactMs?: number;
  readonly healthy: boolean;
  readonly diskFull?: boolean; // as far as the asked node knows
  readonly asked: boolean; // the node that answers here
}

export interface LeaderChange {
  readonly term: bigint;
  readonly leaderId: number;
  readonly at: Date;
  readonly gapMs?: number; // how long no write was taken
}

export interface ClusterView {
  readonly clusterId: string;
  readonly nodes: readonly ClusterNode[]; // by id
  readonly leaderId: number; // 0: none
  readonly term: bigint;
  readonly commitIndex: bigint;
  readonly appliedIndex: bigint; // of the asked node
  readonly writable: boolean;
  readonly disksFull?: boolean; // on too many nodes: nothing new is written
  readonly ageMs?: number;
  readonly writesPerSecond: readonly number[]; // the last 60 samples, oldest first, one a second
  readonly leaderChanges: readonly LeaderChange[]; // newest first
  readonly askedNode: string; // origin
  readonly askedId: number;
  readonly version: string;
  readonly reachable: boolean; // false: what is shown is the last that was heard
}

export interface Person {
  readonly name: string;
  readonly id: bigint;
  readonly displayName?: string;
}

// Who answers to what was typed, in pages.
export interface PeopleSearch {
  readonly hasMore: boolean;
  more(): Promise<Outcome<readonly Person[]>>;
  stop(): void; // nobody waits for it any more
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
  readonly resets: string; // whose password; empty: an invitation
  readonly createdBy: string; // empty: the operator
  readonly expiresAt: Date | undefined;
  readonly usesLeft: number;
}

export interface NewLink extends Link {
  readonly code: string; // told only this once
}

export interface DeviceSession {
  readonly id: string;
  readonly device: string; // empty, like the address, where it is not known
  readonly address: string;
  readonly createdAt: Date | undefined;
  readonly usedAt: Date | undefined; // up to a day before its last use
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
  readonly next?: string; // asks for the page after this one; empty or absent: there is none
  readonly caveat?: string; // why it may not be all
}

// Who may come in, and who is in.
export interface Access {
  registration(): Promise<Registration>; // for the door: open, unless a node says otherwise
  link(code: string): Promise<Outcome<Link>>;
  resetPassword(code: string, newPassword: string): Promise<Outcome>;
  sessions(of?: Person): Promise<Outcome<Listed<DeviceSession>>>; // of nobody: one's own
  endSessions(of?: Person, sessionId?: string): Promise<Outcome>; // no id: all but this one
  readonly admin: ReadonlySignal<Admin | undefined>; // while the account is known to be one
  checkStanding(): Promise<void>; // no event tells of a change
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

// Whether the browser lets the page notify. default: nobody was asked yet. insecure: not at this address, which is plain HTTP.
export type Permission = 'default' | 'granted' | 'denied' | 'insecure' | 'unsupported';

export interface Notifications {
  readonly permission: ReadonlySignal<Permission>;
  ask(): Promise<void>; // from a click only
  chime(): boolean; // false: the browser lets this tab make no sound
}

export interface App {
  readonly session: ReadonlySignal<Session>;
  readonly connection: ReadonlySignal<Connection>;
  readonly conversations: ReadonlySignal<readonly ConversationRow[]>; // rooms by name, then the direct ones, newest first
  readonly conversationsLoaded: ReadonlySignal<boolean>; // false: nothing is known yet, which is not the same as none
  readonly hasMoreConversations: ReadonlySignal<boolean>;
  loadMoreConversations(): Promise<void>;
  readonly totalUnread: ReadonlySignal<number>;
  readonly queuedCount: ReadonlySignal<number>;
  hasUnsaved(): boolean; // a message has left its draft and is not on disk yet: it would go with this tab
  readonly settings: { readonly markRead: Signal<boolean>; readonly theme: Signal<Theme>; readonly notify: Signal<boolean>; readonly sound: Signal<boolean> };
  readonly notifications: Notifications;
  readonly access: Access;
  readonly team: ReadonlySignal<Team | undefined>; // while somebody is logged in
  register(name: string, password: string, invitation?: string): Promise<Outcome>;
  logIn(name: string, password: string): Promise<Outcome>;
  logOut(): Promise<Outcome>;
  changePassword(oldPassword: string, newPassword: string): Promise<Outcome>;
  deleteAccount(password: string): Promise<Outcome>;
  searchPeople(typed: string): PeopleSearch; // a part of a name, or a glob; nothing finds everybody
  open(peer: { readonly name: string; readonly id?: bigint; readonly conversationId?: bigint }): Timeline;
  cluster(): { readonly view: ReadonlySignal<ClusterView | null>; readonly stop: () => void };
}

export const kMaxBodyBytes = 16_384;
export const kMaxShownMessages = 300;
