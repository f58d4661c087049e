// Functions that apply events to the user's membership of a room, including its unread and mention counts.
import {
  MemberChange,
  PersonalChangeKind,
  type Message,
  type Room,
  type Seat,
  type SeatChanged,
  type WatchResponse,
} from '../../gen/parley/v1/api_pb';
import { quoteOf } from '../common/message_versions';

// The highest unread count or mention count of a room. Nodes stop counting at the same limit.
const kMaxCount = 1_000;

export interface RoomMembership {
  readonly room: Room;
  readonly seat: Seat;
  readonly asOf: bigint;
  // `listed` holds every unread message whose id is above `listedAfter`. When the read position moves within
  // that range, the unread and mention counts can be computed from `listed` without reloading the room list.
  readonly listedAfter: bigint;
  readonly listed: readonly { readonly id: bigint; readonly isMention: boolean }[];
}

export function newMembership(room: Room, seat: Seat, asOf: bigint): RoomMembership {
  return { room, seat, asOf, listedAfter: seat.lastMessage?.messageId ?? 0n, listed: [] };
}

export function mentions({ details, senderId }: Message, account: bigint, countsAll = true): boolean {
  return (
    details !== undefined &&
    senderId !== account &&
    (details.mentionedIds.includes(account) || (countsAll && details.mentionsAll))
  );
}

export function roomIdOf({ event }: WatchResponse): bigint {
  switch (event.case) {
    case 'message':
    case 'seatChanged':
      return event.value.roomId;
    case 'messageChanged':
      return event.value.message?.roomId ?? 0n;
    case 'roomChanged':
      return event.value.room?.id ?? 0n;
    case 'personalChange': // The id may be that of a direct conversation, which matches no room.
      return event.value.kind === PersonalChangeKind.MARKED_UNREAD ? event.value.conversationId : 0n;
    default:
      return 0n;
  }
}

function withMessage(before: RoomMembership, message: Message, account: bigint): RoomMembership {
  if (message.details?.threadOnly) return before;
  const seat = { ...before.seat, lastMessage: quoteOf(message) };
  if (message.senderId === account) return { ...before, seat };
  // From state format 5 on, a node also counts quotes in `mentionCount`. This function need not do so, because
  // the web app shows that count only with older formats. With newer formats it counts activity items instead.
  const isMention = mentions(message, account);
  seat.unreadCount = Math.min(seat.unreadCount + 1, kMaxCount);
  seat.mentionCount = Math.min(seat.mentionCount + Number(isMention), kMaxCount);
  if (before.listed.length === kMaxCount) return newMembership(before.room, seat, before.asOf);
  return { ...before, seat, listed: [...before.listed, { id: message.id, isMention }] };
}

export function withReadPosition(
  before: RoomMembership,
  { readUpTo, muted }: Pick<SeatChanged, 'readUpTo' | 'muted'>,
): RoomMembership {
  const listed = before.listed.filter(({ id }) => id > readUpTo);
  const counts = readUpTo >= before.listedAfter && {
    unreadCount: listed.length,
    mentionCount: listed.filter(({ isMention }) => isMention).length,
  };
  return { ...before, listed, seat: { ...before.seat, readUpTo, muted, ...counts } };
}

// Applies an event to `memberships`. Returns true if its effect cannot be computed locally, so that the room
// list must be reloaded.
export function applyRoomEvent(
  memberships: Map<bigint, RoomMembership>,
  response: WatchResponse,
  account: bigint,
): boolean {
  const { event, position } = response;
  const id = roomIdOf(response);
  const current = memberships.get(id);
  if (current && position <= current.asOf) return false;
  const isOwn = event.case === 'roomChanged' && event.value.accountIds.includes(account);
  if (isOwn && event.value.change === MemberChange.REMOVE) {
    memberships.delete(id);
    return false;
  }
  if (!current) return isOwn;
  const now = { ...current, asOf: position };
  switch (event.case) {
    case 'message':
      memberships.set(id, withMessage(now, event.value, account));
      return false;
    case 'messageChanged': {
      const { message } = event.value;
      if (message && message.id === now.seat.lastMessage?.messageId)
        memberships.set(id, { ...now, seat: { ...now.seat, lastMessage: quoteOf(message) } });
      return false;
    }
    case 'seatChanged':
      memberships.set(id, withReadPosition(now, event.value));
      return event.value.readUpTo !== current.seat.readUpTo && event.value.readUpTo < current.listedAfter;
    case 'roomChanged':
      memberships.set(id, { ...now, room: event.value.room ?? now.room });
      return isOwn;
    case 'personalChange':
      return true;
    default:
      return false;
  }
}
