// MembershipKey identifies one period during which an account is a member of a room. Private to chat.
//
// Activity items and followed threads belong to such a period. Leaving the room therefore makes all of them
// obsolete at once, even if the account joins again before a task has deleted their rows.
#pragma once

#include "chat/model/event.h"
#include "chat/model/room_types.h"

namespace parley::chat {

struct MembershipKey {
  RoomId room;
  AccountId account;
  Position joined_at;
};

[[nodiscard]] inline MembershipKey membership_key(const RoomMembership& membership) {
  return {membership.room, membership.account, membership.joined_at};
}
[[nodiscard]] inline MembershipKey membership_key(RoomId room, const RoomMember& member) {
  return {room, member.account, member.joined_at};
}

// Records that an account left a room at `position`, and that its obsolete rows are not deleted yet.
struct Departure {
  AccountId account;
  RoomId room;
  Position position;
};

}  // namespace parley::chat
