// Implements the `Rooms` interface: browsing, creating, joining and managing rooms.
import { create } from '@bufbuild/protobuf';

import { MemberChange, RoomSchema, RoomService } from '../../gen/parley/v1/api_pb';
import type { Caller } from '../../api/caller';
import { profileOf, type Profiles } from '../accounts/profiles_and_presence';
import type { Reading } from '../common/cluster_reader';
import { answered, finished } from '../common/outcomes';
import { roomOf, type RoomList } from './room_list';
import type { Rooms } from '../contract/team';

const kChanges = { add: MemberChange.ADD, remove: MemberChange.REMOVE, make_owner: MemberChange.MAKE_OWNER, make_member: MemberChange.MAKE_MEMBER };
const rooms = RoomService.method;

export function createRooms(caller: Caller, reading: Reading, list: RoomList, profiles: Profiles, refresh: () => Promise<void>): Rooms {
  // Reload the room list before returning, because the view may open the room before its event arrives.
  const listed = <T>(answer: T): Promise<T> => refresh().then(() => answer);
  return {
    isLoaded: list.isLoaded,
    changes: list.changes,
    refresh,
    browse: () => answered(reading.all(rooms.listRooms, {}), (pages) => pages.flatMap((page) => page.rooms.map((room) => roomOf(room)))),
    find: (name, roomId) => answered(reading.read(rooms.getRoom, (stale) => (roomId ? { roomId, stale } : { name, stale })), ({ room }) => roomOf(room ?? create(RoomSchema))),
    members: (roomId) => answered(reading.all(rooms.listMembers, { roomId }), (pages) => pages.flatMap(({ members, asOf }) => {
      profiles.learn(members.flatMap(({ profile }) => profile ?? []), asOf);
      return members.flatMap(({ profile, owner }) => (profile && !profile.gone ? { ...profileOf(profile), owner } : []));
    })),
    create: (room) => answered(caller.write(rooms.createRoom, (requestId) => ({ ...room, requestId })).then(listed), ({ roomId }) => roomId),
    update: (roomId, change) => finished(caller.write(rooms.updateRoom, (requestId) => ({ roomId, ...change, requestId }))),
    join: (roomId) => finished(caller.write(rooms.joinRoom, (requestId) => ({ roomId, requestId })).then(listed)),
    leave: (roomId) => finished(caller.write(rooms.leaveRoom, (requestId) => ({ roomId, requestId }))),
    mute: (roomId, muted) => finished(caller.write(rooms.muteRoom, (requestId) => ({ roomId, muted, requestId }))),
    changeMembers: (roomId, change, people) => finished(caller.write(rooms.changeMembers, (requestId) => ({ roomId, change: kChanges[change], accountIds: [...people], requestId }))),
  };
}
