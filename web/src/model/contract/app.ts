// The interface between the model and the views. Views read its signals and call its methods. `createApp()`
// creates the implementation, once per tab.
import type { ReadonlySignal, Signal } from '@preact/signals';
import type { PeopleSearch, Session, Access } from './accounts';
import type { NotificationLevel } from './activity';
import type { ClusterView } from './cluster';
import type { Outcome } from './common';
import type { Integrations } from './integrations';
import type { Logins, PendingLogin } from './logins';
import type { OpenOptions, ThreadTimeline, Timeline } from './messages';
import type { Room, Team } from './team';

// Identifies a conversation. For a direct conversation, `name` is the other account's name. For a room,
// `name` is # followed by the room's name, and `conversationId` must be set.
export interface Peer {
  readonly name: string;
  readonly id?: bigint; // The id of the other account in a direct conversation.
  readonly conversationId?: bigint;
}

// One conversation in the list. While nothing in a row changes, the model keeps the same object for it, so a
// view can skip rendering that row.
export interface ConversationRow {
  readonly key: string;
  readonly id?: bigint; // For a direct conversation, absent until the first message is committed.
  readonly peer: string; // An account name, or # followed by a room name.
  readonly room?: Room;
  readonly peerId?: bigint;
  readonly peerGone: boolean; // The other account was deleted, so the conversation is read-only.
  readonly lastLine: string;
  readonly lastAt?: Date;
  readonly lastMine: boolean;
  readonly lastSender?: string; // The sender of the last message. It is set only for rooms.
  // The number of unread messages. It is zero for a room that is muted or whose notification level is 'nothing'.
  readonly unread: number;
  // How much unread content is addressed to the user:
  // - In a direct conversation, the number of unread messages.
  // - In a group with the level 'all', the number of unread messages or of unread activity items, whichever
  //   is larger.
  // - In any other room, the number of unread activity items.
  readonly forMe: number;
  readonly hasDraft: boolean;
  readonly favorite: boolean;
  readonly level: NotificationLevel; // The notification level: the user's choice, or else the default.
  // For a group, the ids of the other members. Show their names instead of `peer`, which for a group is only
  // a generated room name.
  readonly group?: readonly bigint[];
  readonly queued: number; // The number of messages in the outbox that have not failed.
}

// The state of the connection. Brief interruptions are not reported to the views.
// - connecting: no watch has started yet.
// - live: a node has confirmed that the cluster accepts writes.
// - read_only: a node responds, but the cluster accepts no writes.
// - reconnecting: no node responds, or the watch has not been restarted yet.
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
  // The rooms come first, sorted by name. The direct conversations follow, newest first.
  readonly conversations: ReadonlySignal<readonly ConversationRow[]>;
  // Distinguishes an empty list from one that has not loaded yet.
  readonly conversationsLoaded: ReadonlySignal<boolean>;
  readonly hasMoreConversations: ReadonlySignal<boolean>;
  loadMoreConversations(): Promise<void>;
  // The sum of ConversationRow.forMe over all rooms, plus the number of unread messages in all direct
  // conversations, including those that have no row in `conversations` yet. Rooms and direct conversations
  // whose notification level is 'nothing' do not count.
  readonly totalUnread: ReadonlySignal<number>;
  readonly queuedCount: ReadonlySignal<number>;
  // Whether a submitted message exists only in memory, and would be lost if the tab closed.
  hasUnsaved(): boolean;
  readonly settings: {
    readonly markRead: Signal<boolean>;
    readonly theme: Signal<Theme>;
    readonly notify: Signal<boolean>;
    // The id of the account that has asked for pushes in this browser, or empty. It outlasts a logout, so that the
    // pushes resume at that account's next login, but do not start for another account.
    readonly pushAccount: Signal<string>;
    readonly hideText: Signal<boolean>; // Notifications show neither the text, nor the sender, nor the room.
    readonly sound: Signal<boolean>;
    readonly collapsedSections: Signal<readonly string[]>; // The sidebar's sections that are collapsed.
    readonly recentEmojis: Signal<readonly string[]>;
    readonly skinTone: Signal<number>; // The skin tone of emojis, from 1 to 5, or 0 for none.
  };
  readonly notifications: Notifications;
  readonly access: Access;
  readonly team: ReadonlySignal<Team | undefined>; // Defined while a user is logged in.
  register(name: string, password: string, invitation?: string): Promise<Outcome>;
  // Returns a pending login instead of opening a session if a second factor is needed.
  logIn(name: string, password: string): Promise<Outcome<PendingLogin | undefined>>;
  logins(): Promise<Outcome<Logins>>; // Downloads the code for second factors and single sign-on if necessary.
  logOut(): Promise<Outcome>;
  changePassword(oldPassword: string, newPassword: string): Promise<Outcome>;
  deleteAccount(password: string): Promise<Outcome>;
  // Searches for users. `typed` is part of a name, or a glob pattern. An empty string finds all users.
  searchPeople(typed: string): PeopleSearch;
  // Call these two methods only from code that is loaded with or after ui/conversation_part.ts. They throw until
  // that part has been downloaded.
  open(peer: Peer, options?: OpenOptions): Timeline;
  openThread(peer: Peer, threadId: bigint, options?: OpenOptions): ThreadTimeline;
  integrations(): Promise<Outcome<Integrations>>; // Downloads the code for push, bots and hooks if necessary.
  cluster(): { readonly view: ReadonlySignal<ClusterView | null>; readonly stop: () => void };
}
