// The interface through which the views use rooms, profiles and message actions. A `Team` exists from login
// to logout.
import type { ReadonlySignal } from '@preact/signals';

import type { Activity, ListedMessage, Preferences, SavedMessages } from './activity';
import type { ListPage, LiveHit, Outcome, Person } from './common';
import type { Files } from './files';
import type { ConversationRef, QuotedMessage } from './messages';

export interface Profile extends Person {
  readonly displayName: string; // May be empty, and need not be unique.
  readonly about: string;
  readonly online: boolean;
  readonly gone: boolean;
  readonly pictureId: bigint; // Zero if there is no picture.
}

export interface People {
  profile(id: bigint): Profile | undefined; // Reactive: reads a signal.
  // Marks these users as on screen, which keeps their profiles fresh, until the returned function is called.
  show(ids: readonly bigint[]): () => void;
  // Refetches the profiles on screen, except those fetched in the last 10 seconds. Call it periodically,
  // because a profile shows whether its user is online, and the cluster sends no event when that changes.
  refresh(): void;
  find(name: string): Promise<Outcome<Profile>>; // Takes an exact account name.
  // Changes the user's own profile.
  updateProfile(change: Partial<Pick<Profile, 'displayName' | 'about'>>): Promise<Outcome>;
}

export interface RoomSettings {
  readonly name: string;
  readonly topic: string;
  readonly byInvitation: boolean;
}

export interface Room extends RoomSettings {
  readonly id: bigint;
  readonly hidesPast: boolean;
  readonly archived: boolean;
  readonly memberCount: number;
  readonly owner: boolean; // Whether the user has an owner's rights, as an owner or as an admin.
  readonly muted: boolean;
  // In App.conversations, the number of the user's unread activity items in the room. Elsewhere, the number of
  // unread messages that mention the user or quote one of the user's messages.
  readonly mentions: number;
  readonly pictureId: bigint;
  readonly isDefault?: boolean; // Every new account, except for bots, joins the room.
  readonly retentionDays?: number; // Set only by Rooms.find() and openGroup(). Zero means forever.
  readonly group?: boolean;
  readonly groupAccountIds?: readonly bigint[]; // For a group, all of its accounts, including the user.
}

export interface RoomMember extends Profile {
  readonly owner: boolean;
}

export type MemberChange = 'add' | 'remove' | 'make_owner' | 'make_member';

export interface Rooms {
  // Whether the user's rooms have loaded. They are listed in App.conversations.
  readonly isLoaded: ReadonlySignal<boolean>;
  // Increases whenever one of those rooms or its member list may have changed.
  readonly changes: ReadonlySignal<number>;
  wasDeleted(id: bigint | undefined): boolean; // Whether this tab has received the event of the room's deletion.
  // Reloads the user's rooms. Events normally keep them up to date. There is one exception before state
  // format 5: if a room's last owner leaves and the user becomes the new owner, the user gets no event about
  // that change.
  refresh(): Promise<void>;
  browse(): Promise<Outcome<readonly Room[]>>;
  // Finds a room by `id` if that is given, and otherwise by its current or a former name.
  find(name: string, id?: bigint): Promise<Outcome<Room>>;
  // Finds or creates the group that consists of the user and `people`, who must be 2 to 8 other accounts.
  // Before it returns, the call reloads the user's rooms, so that App.conversations contains the group.
  openGroup(people: readonly bigint[]): Promise<Outcome<Room>>;
  members(id: bigint): Promise<Outcome<readonly RoomMember[]>>;
  create(room: RoomSettings & { readonly hidesPast: boolean }): Promise<Outcome<bigint>>;
  update(id: bigint, change: Partial<RoomSettings & { readonly archived: boolean }>): Promise<Outcome>;
  join(id: bigint): Promise<Outcome>;
  leave(id: bigint): Promise<Outcome>;
  mute(id: bigint, muted: boolean): Promise<Outcome>;
  changeMembers(id: bigint, change: MemberChange, people: readonly bigint[]): Promise<Outcome>;
}

export interface MessageHistory {
  readonly edits: readonly { readonly body: string; readonly at: Date | undefined }[];
  readonly readBy: readonly string[]; // The names of up to 20 readers.
  readonly readByCount: number;
}

// A message that is shown outside its conversation, as a search result or a pin.
export interface SearchHit extends ListedMessage {
  readonly before?: QuotedMessage | undefined;
  readonly after?: QuotedMessage | undefined;
}

// Where a message is shown.
export interface MessageLocation {
  readonly peer: ConversationRef;
  // Present if the message is a thread-only reply, which appears in this thread but not in the conversation.
  readonly threadId?: bigint;
  readonly isPreview: boolean; // The message is in a public room that the user has not joined.
}

export interface Messages {
  locate(id: bigint): Promise<Outcome<MessageLocation>>; // Finds where to open a message's permanent link.
  // Returns the message that a link points to, and loads it if necessary. Returns undefined if the message is
  // still loading, was deleted, or is in none of the user's conversations. Reactive: reads a signal.
  linked(id: bigint): ListedMessage | undefined;
  edit(id: bigint, body: string): Promise<Outcome>;
  retract(id: bigint): Promise<Outcome>;
  react(id: bigint, emoji: string, isOn: boolean): Promise<Outcome>;
  pin(id: bigint, isOn: boolean): Promise<Outcome>;
  history(id: bigint): Promise<Outcome<MessageHistory>>;
  pinned(conversationId: bigint, page: string): Promise<Outcome<ListPage<LiveHit<SearchHit>>>>;
  search(query: string, page: string): Promise<Outcome<ListPage<LiveHit<SearchHit>>>>;
  // Increases when the loaded search results, pins, saved messages and shared files can no longer be kept up to date,
  // for example after missed events.
  readonly listGeneration: ReadonlySignal<number>;
}

export interface Team {
  readonly me: bigint;
  readonly people: People;
  readonly rooms: Rooms;
  readonly messages: Messages;
  readonly files: Files;
  readonly activity: Activity;
  readonly saved: SavedMessages;
  readonly preferences: Preferences;
}

export const kEditWindow_ms = 86_400_000;
export const kMaxAddedAtOnce = 200;
