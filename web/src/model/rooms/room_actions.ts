// Implements the `Rooms` interface: browsing, creating, joining and managing rooms.
import type { FailoverCaller } from '../../api/failover_caller';
import { MemberChange, RoomService } from '../../gen/parley/v1/api_pb';
import { profileOf, type Profiles } from '../accounts/profiles_and_presence';
import type { ClusterReader } from '../common/cluster_reader';
import { toOutcome, toEmptyOutcome } from '../common/outcomes';
import type { Outcome } from '../contract/common';
import type { Room, Rooms } from '../contract/team';
import { roomOf, type RoomList } from './room_list';

const kChanges = {
  add: MemberChange.ADD,
  remove: MemberChange.REMOVE,
  make_owner: MemberChange.MAKE_OWNER,
  make_member: MemberChange.MAKE_MEMBER,
};
const rooms = RoomService.method;

// Finds a room by its id, or else by its current or a former name. `allowMissing` makes the call succeed for
// an unknown room. The flag is needed because the #words in messages are looked up here, and many of them
// name no room. The browser would otherwise log each failed lookup as an error.
async function findRoom(reader: ClusterReader, name: string, roomId?: bigint): Promise<Outcome<Room>> {
  const found = await toOutcome(
    reader.read(rooms.getRoom, (stale) => ({
      ...(roomId ? { roomId } : { name, matchFormerName: true }),
      hideThreadReplies: true,
      allowMissing: true,
      stale,
    })),
    ({ room, retentionDays }) => room && { ...roomOf(room), retentionDays },
  );
  if (!found.ok) return found;
  return found.value
    ? { ok: true, value: found.value }
    : { ok: false, unknown: false, reason: 'ROOM_NOT_FOUND', message: "The room doesn't exist." };
}

export function createRooms(
  caller: FailoverCaller,
  reader: ClusterReader,
  list: RoomList,
  profiles: Profiles,
  refresh: () => Promise<void>,
): Rooms {
  // The actions that create or join a room reload the room list before they return. The view may then open
  // that room at once, before the watch has delivered the event that would update the list.
  const afterRefresh = <T>(response: T): Promise<T> => refresh().then(() => response);
  return {
    isLoaded: list.isLoaded,
    changes: list.changes,
    wasDeleted: (id = 0n) => list.deletedIds.has(id),
    refresh,
    browse: () =>
      toOutcome(reader.readAllPages(rooms.listRooms, {}), (pages) =>
        pages.flatMap((page) => page.rooms.map((room) => roomOf(room))),
      ),
    find: (name, roomId) => findRoom(reader, name, roomId),
    openGroup: async (people) => {
      const request = (requestId: string) => ({ accountIds: [...people], requestId });
      const opened = await toOutcome(
        caller.write(rooms.openGroup, request).then(afterRefresh),
        ({ roomId }) => roomId,
      );
      return opened.ok ? findRoom(reader, '', opened.value) : opened;
    },
    members: (roomId) =>
      toOutcome(reader.readAllPages(rooms.listMembers, { roomId }), (pages) =>
        pages.flatMap(({ members, asOf }) => {
          profiles.recordAll(
            members.flatMap(({ profile }) => profile ?? []),
            asOf,
          );
          return members.flatMap(({ profile, owner }) =>
            profile && !profile.gone ? { ...profileOf(profile), owner } : [],
          );
        }),
      ),
    create: (room) =>
      toOutcome(
        caller.write(rooms.createRoom, (requestId) => ({ ...room, requestId })).then(afterRefresh),
        ({ roomId }) => roomId,
      ),
    update: (roomId, change) =>
      toEmptyOutcome(caller.write(rooms.updateRoom, (requestId) => ({ roomId, ...change, requestId }))),
    join: (roomId) =>
      toEmptyOutcome(caller.write(rooms.joinRoom, (requestId) => ({ roomId, requestId })).then(afterRefresh)),
    leave: (roomId) => toEmptyOutcome(caller.write(rooms.leaveRoom, (requestId) => ({ roomId, requestId }))),
    mute: (roomId, muted) =>
      toEmptyOutcome(caller.write(rooms.muteRoom, (requestId) => ({ roomId, muted, requestId }))),
    changeMembers: (roomId, change, people) =>
      toEmptyOutcome(
        caller.write(rooms.changeMembers, (requestId) => ({
          roomId,
          change: kChanges[change],
          accountIds: [...people],
          requestId,
        })),
      ),
  };
}
