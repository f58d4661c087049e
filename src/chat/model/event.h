// The events that the state machine produces for this node's watchers. Events are ordered by position, and a
// watcher is shown at most one event for each position. A SharedEvent is immutable, so any thread may read
// it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "chat/model/activity_types.h"
#include "chat/model/room_types.h"
#include "chat/model/types.h"

namespace parley::chat {

struct MessageSent {
  Message message;  // Includes the request id, which must be shown only to the author.
  bool operator==(const MessageSent&) const = default;
};
// Messages were marked as read. The account that read them receives an event that lists all of them. Each
// account that sent some of them receives an event that lists only its own messages.
struct MessagesRead {
  std::vector<MessageId> message_ids;
  std::string reader_name;
  bool operator==(const MessagesRead&) const = default;
};
struct MessagesDeleted {
  std::vector<MessageId> message_ids;
  // Set if the messages were erased for everybody, and not just deleted from one account's view.
  ConversationId conversation;
  std::vector<MessageId> changed_ids;  // The messages that remain, but have lost replies or reactions.
  bool operator==(const MessagesDeleted&) const = default;
};
struct AccountDeleted {
  AccountId account;
  std::string name;
  bool operator==(const AccountDeleted&) const = default;
};
// An internal event that is never sent to clients. It ends the watches of `sessions`. If that list is empty,
// it ends the watches of all the account's sessions except `kept`.
struct SessionsEnded {
  std::vector<SessionHash> sessions;
  SessionHash kept;
  bool operator==(const SessionsEnded&) const = default;
};

struct MessageChanged {
  Message message;
  MessageChange change{};
  std::string actor_name;
  std::string emoji;
  bool operator==(const MessageChanged&) const = default;
};
struct RoomChanged {
  Room room;
  MemberChange change{};
  std::string actor_name;
  std::vector<AccountId> accounts;
  FileId picture;
  bool is_room_deleted = false;  // Set only in the event for removed members.
  bool operator==(const RoomChanged&) const = default;
};
// A member's own read position or mute setting has changed. Only that member receives the event.
struct MemberStateChanged {
  RoomId room;
  MessageId read_up_to;
  bool is_muted = false;
  bool operator==(const MemberStateChanged&) const = default;
};
// An account's profile has changed. Every account receives this event.
struct ProfileChanged {
  Profile profile;
  bool operator==(const ProfileChanged&) const = default;
};

// An account's activity, threads, saved messages or preferences have changed. Only that account receives the
// event. The exception is the kind `history_imported`, which all members of the conversation receive.
struct PersonalChange {
  PersonalChangeKind kind{};
  ConversationId conversation;  // None if the change concerns no conversation, or several.
  MessageId message;
  bool operator==(const PersonalChange&) const = default;
};

// The part of a room membership that decides which of the room's events the member receives.
struct RoomMember {
  AccountId account;
  Position joined_at;       // The position at which the account joined.
  MessageId visible_after;  // The member sees only messages with a higher id.
  bool operator==(const RoomMember&) const = default;
};
// A room's members, sorted by account id. All events of a room share one list until the membership changes,
// so the cost of creating an event does not depend on the number of members.
using RoomMemberList = Shared<std::vector<RoomMember>>;

// Returns nullptr if `account` is not in the list.
[[nodiscard]] inline const RoomMember* find_room_member(const RoomMemberList& members, AccountId account) {
  const auto found = std::ranges::lower_bound(*members, account, {}, &RoomMember::account);
  return found != members->end() && found->account == account ? &*found : nullptr;
}

struct Event {
  Position position;
  std::vector<AccountId> audience;  // The accounts whose watchers receive the event.
  AccountId author;                 // Only this account's watchers are shown `request_id`.
  std::string request_id;
  std::variant<MessageSent, MessagesRead, MessagesDeleted, AccountDeleted, SessionsEnded, MessageChanged,
               RoomChanged, MemberStateChanged, ProfileChanged, PersonalChange>
      payload;
  RoomMemberList room_members;  // Set instead of `audience` if the event goes to a room's members.
  bool operator==(const Event&) const = default;

  [[nodiscard]] bool is_for_everybody() const { return std::holds_alternative<ProfileChanged>(payload); }
  [[nodiscard]] bool is_for(const RoomMember& member) const {
    const auto* const changed = std::get_if<MessageChanged>(&payload);
    return member.joined_at <= position && (changed == nullptr || changed->message.id > member.visible_after);
  }
  [[nodiscard]] bool is_for(AccountId account) const {
    if (room_members) {
      const RoomMember* const member = find_room_member(room_members, account);
      return member != nullptr && is_for(*member);
    }
    return is_for_everybody() || std::ranges::find(audience, account) != audience.end();
  }
};

using SharedEvent = std::shared_ptr<const Event>;

}  // namespace parley::chat
