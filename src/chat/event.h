// Events: what apply tells the watchers of this node, in order of position, at most one for each watcher and
// position. Owned by: made by the apply thread; values afterwards.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "chat/rooms.h"
#include "chat/types.h"

namespace parley::chat {

struct MessageSent {
  Message message;  // request_id filled; only the author's streams show it
  bool operator==(const MessageSent&) const = default;
};
// For `account`: the ids among its messages, received (it is the reader) or sent (somebody else read them).
struct MessagesRead {
  std::vector<MessageId> message_ids;
  std::string reader_name;
  bool operator==(const MessagesRead&) const = default;
};
struct MessagesDeleted {
  std::vector<MessageId> message_ids;
  bool operator==(const MessagesDeleted&) const = default;
};
struct AccountGone {
  AccountId account;
  std::string name;
  bool operator==(const AccountGone&) const = default;
};
// Not shown: ends the watches of these sessions (empty: of all sessions of the account but `kept`).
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
  bool operator==(const RoomChanged&) const = default;
};
struct SeatChanged {
  RoomId room;
  MessageId read_up_to;
  bool is_muted = false;
  bool operator==(const SeatChanged&) const = default;
};
// For everybody.
struct ProfileChanged {
  Profile profile;
  bool operator==(const ProfileChanged&) const = default;
};

// A room's members by account id. All its events share the list until it changes: none costs a step per
// member.
struct Listener {
  AccountId account;
  Position since;
  MessageId reads_after;
  bool operator==(const Listener&) const = default;
};
using Listeners = Shared<std::vector<Listener>>;

[[nodiscard]] inline const Listener* find_listener(const Listeners& all, AccountId account) {
  const auto found = std::ranges::lower_bound(*all, account, {}, &Listener::account);
  return found != all->end() && found->account == account ? &*found : nullptr;
}

struct Event {
  Position position;
  std::vector<AccountId> audience;  // whose watchers get it
  AccountId author;                 // whose own streams show request_id
  std::string request_id;
  std::variant<MessageSent, MessagesRead, MessagesDeleted, AccountGone, SessionsEnded, MessageChanged,
               RoomChanged, SeatChanged, ProfileChanged>
      what;
  Listeners room;  // instead of an audience
  bool operator==(const Event&) const = default;

  [[nodiscard]] bool is_for_everybody() const { return std::holds_alternative<ProfileChanged>(what); }
  [[nodiscard]] bool is_for(const Listener& member) const {
    const auto* const changed = std::get_if<MessageChanged>(&what);
    return member.since <= position && (changed == nullptr || changed->message.id > member.reads_after);
  }
  [[nodiscard]] bool is_for(AccountId account) const {
    if (room) {
      const Listener* const member = find_listener(room, account);
      return member != nullptr && is_for(*member);
    }
    return is_for_everybody() || std::ranges::find(audience, account) != audience.end();
  }
};

using SharedEvent = std::shared_ptr<const Event>;

}  // namespace parley::chat
