// The views' contract for rooms, profiles and what is done to messages. It lasts as long as a log-in.
import type { ReadonlySignal } from '@preact/signals';

import type { Listed, Outcome, Person, Quoted, ShownMessage } from './contract';
import type { Files } from './files/contract';

export interface Profile extends Person {
  readonly displayName: string; // may be empty, and is not unique
  readonly about: string;
  readonly online: boolean;
  readonly gone: boolean;
  readonly pictureId: bigint; // 0: none
}

export interface People {
  profile(id: bigint): Profile | undefined; // reads a signal
  show(ids: readonly bigint[]): () => void; // they are in view, until the result is called
  refresh(): void; // those in view: no event tells who is online
  describe(change: Partial<Pick<Profile, 'displayName' | 'about'>>): Promise<Outcome>; // oneself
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
  readonly owner: boolean; // oneself
  readonly muted: boolean;
  readonly mentions: number;
  readonly pictureId: bigint;
}

export interface RoomMember extends Profile {
  readonly owner: boolean;
}

export type MemberChange = 'add' | 'remove' | 'make_owner' | 'make_member';

export interface Rooms {
  readonly isLoaded: ReadonlySignal<boolean>; // one's own, which are among App.conversations
  readonly changes: ReadonlySignal<number>; // grows when one of them changes, or its members
  refresh(): Promise<void>; // no event tells that one has inherited a room
  browse(): Promise<Outcome<readonly Room[]>>;
  find(name: string, id?: bigint): Promise<Outcome<Room>>;
  members(id: bigint): Promise<Outcome<readonly RoomMember[]>>;
  create(room: RoomSettings & { readonly hidesPast: boolean }): Promise<Outcome<bigint>>;
  update(id: bigint, change: Partial<RoomSettings & { readonly archived: boolean }>): Promise<Outcome>;
  join(id: bigint): Promise<Outcome>;
  leave(id: bigint): Promise<Outcome>;
  mute(id: bigint, muted: boolean): Promise<Outcome>;
  changeMembers(id: bigint, change: MemberChange, people: readonly bigint[]): Promise<Outcome>;
}

export interface Story {
  readonly earlier: readonly { readonly body: string; readonly at: Date | undefined }[];
  readonly readBy: readonly string[]; // the first 20
  readonly readByCount: number;
}

// A message outside of its conversation.
export interface Hit {
  readonly message: ShownMessage;
  readonly peer: { readonly name: string; readonly conversationId: bigint };
  readonly before?: Quoted | undefined;
  readonly after?: Quoted | undefined;
}

export interface Messages {
  edit(id: bigint, body: string): Promise<Outcome>;
  retract(id: bigint): Promise<Outcome>;
  react(id: bigint, emoji: string, isWanted: boolean): Promise<Outcome>;
  pin(id: bigint, isWanted: boolean): Promise<Outcome>;
  story(id: bigint): Promise<Outcome<Story>>;
  pinned(conversationId: bigint, page: string): Promise<Outcome<Listed<Hit>>>;
  search(query: string, page: string): Promise<Outcome<Listed<Hit>>>;
}

export interface Team {
  readonly me: bigint;
  readonly people: People;
  readonly rooms: Rooms;
  readonly messages: Messages;
  readonly files: Files;
}

export const kEditTime_ms = 86_400_000;
export const kMostAddedAtOnce = 200;
