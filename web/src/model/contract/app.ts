// The interface between the model and the views. Views read its signals and call its methods. `createApp()`
// creates the implementation, once per tab.
import type { ReadonlySignal, Signal } from '@preact/signals';
import type { PeopleSearch, Session, Access } from './accounts';
import type { ClusterView } from './cluster';
import type { Outcome } from './common';
import type { Timeline } from './messages';
import type { Room, Team } from './team';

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

export type Theme = 'system' | 'light' | 'dark';

// The browser's permission for notifications. 'default' means that the user has not been asked yet.
// 'insecure' means that the web app is served over plain HTTP, where browsers allow none.
export type Permission = 'default' | 'granted' | 'denied' | 'insecure' | 'unsupported';

export interface Notifications {
  readonly permission: ReadonlySignal<Permission>;
  requestPermission(): Promise<void>; // Must be called from a click handler.
  playSound(): boolean; // Plays a sound. Returns false if the browser does not let this tab play sounds.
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
  readonly settings: {
    readonly markRead: Signal<boolean>;
    readonly theme: Signal<Theme>;
    readonly notify: Signal<boolean>;
    readonly sound: Signal<boolean>;
  };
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
