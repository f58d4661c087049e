// Lanes: the groups into which a conversation's messages are indexed. Private to chat.
//
// A message in a direct conversation belongs to exactly one lane. Four bits of the lane's number record which
// of the two accounts sent the message, whether it was read, whether the sender has deleted it from their own
// view, and whether the recipient has done so. From state format 6 on, a fifth bit marks a reply that appears
// only in its thread. An account's view of the conversation consists of a few whole lanes, merged by id.
// Listing that view therefore never has to skip deleted rows, and unread messages need no separate index.
#pragma once

#include <cstdint>
#include <vector>

#include "chat/model/types.h"

namespace parley::chat {

using Lane = std::int64_t;
inline constexpr Lane kLaneRead = 1;
inline constexpr Lane kLaneHiddenFromRecipient = 2;
inline constexpr Lane kLaneHiddenFromSender = 4;
inline constexpr Lane kLaneFromHigh = 8;  // The sender is the account with the higher id.
// A room has two lanes: kThreadLane for thread-only replies, and kRoomLane for all other messages. A room's
// lanes do not encode who has read a message, because each member's read position is stored in its room
// membership.
inline constexpr Lane kRoomLane = 16;
inline constexpr Lane kThreadLane = 32;
// From state format 6 on, this bit marks a direct message that belongs only in a thread. It is combined with
// the four bits from kLaneRead to kLaneFromHigh. The lanes with this bit are the highest, so that one index
// seek shows whether a conversation uses any of them.
inline constexpr Lane kLaneThreadOnly = 64;

// Selects which of a conversation's thread-only replies a list includes.
enum class ThreadReplies : std::uint8_t { included, hidden, only };

[[nodiscard]] inline bool is_room_lane(Lane lane) { return lane == kRoomLane || lane == kThreadLane; }
[[nodiscard]] inline bool is_thread_only(Lane lane) {
  return lane == kThreadLane || (lane & kLaneThreadOnly) != 0;
}
[[nodiscard]] inline std::vector<Lane> room_lanes(bool hides_thread_replies = false) {
  return hides_thread_replies ? std::vector{kRoomLane} : std::vector{kRoomLane, kThreadLane};
}

[[nodiscard]] inline std::vector<Lane> all_direct_lanes() {
  constexpr Lane kCombinationsOfFourBits = 16;
  std::vector<Lane> lanes;
  for (const Lane first : {Lane{0}, kLaneThreadOnly}) {
    for (Lane lane = first; lane < first + kCombinationsOfFourBits; ++lane) {
      lanes.push_back(lane);
    }
  }
  return lanes;
}

// A message's conversation and lane. They are enough to check who can see the message, without reading the
// message's row.
struct MessageLocation {
  MessageId id;
  ConversationId conversation;
  Lane lane = 0;
};

// The two accounts of a direct conversation, ordered by id. They are equal for messages to oneself.
struct AccountPair {
  AccountId low;
  AccountId high;
  auto operator<=>(const AccountPair&) const = default;

  [[nodiscard]] bool is_self() const { return low == high; }
  [[nodiscard]] bool has(AccountId account) const { return account == low || account == high; }
  [[nodiscard]] AccountId peer_of(AccountId account) const { return account == low ? high : low; }
};

[[nodiscard]] inline AccountPair pair_of(AccountId a, AccountId b) {
  return a < b ? AccountPair{a, b} : AccountPair{b, a};
}

// Returns the lane of a new message from `sender`: unread, and hidden from neither account.
[[nodiscard]] inline Lane lane_of_sender(const AccountPair& pair, AccountId sender) {
  return sender == pair.high && !pair.is_self() ? kLaneFromHigh : 0;
}
[[nodiscard]] inline AccountId sender_in(const AccountPair& pair, Lane lane) {
  return (lane & kLaneFromHigh) != 0 ? pair.high : pair.low;
}
[[nodiscard]] inline AccountId recipient_in(const AccountPair& pair, Lane lane) {
  return (lane & kLaneFromHigh) != 0 ? pair.low : pair.high;
}

// Returns the lanes of the messages that `account` has received and has not deleted. This function and the
// next leave out the lanes of thread-only replies, which select_lanes() adds.
[[nodiscard]] inline std::vector<Lane> received_lanes(const AccountPair& pair, AccountId account,
                                                      bool unread_only) {
  if (pair.is_self()) {
    return unread_only ? std::vector<Lane>{} : std::vector<Lane>{kLaneRead};
  }
  const Lane from = lane_of_sender(pair, pair.peer_of(account));
  if (unread_only) {
    return {from, from | kLaneHiddenFromSender};
  }
  return {from, from | kLaneRead, from | kLaneHiddenFromSender, from | kLaneHiddenFromSender | kLaneRead};
}

// Returns the lanes of the messages that `account` has sent and has not deleted.
[[nodiscard]] inline std::vector<Lane> sent_lanes(const AccountPair& pair, AccountId account) {
  if (pair.is_self()) {
    return {};  // Messages to oneself are already covered by received_lanes().
  }
  const Lane from = lane_of_sender(pair, account);
  return {from, from | kLaneRead, from | kLaneHiddenFromRecipient,
          from | kLaneHiddenFromRecipient | kLaneRead};
}

}  // namespace parley::chat
