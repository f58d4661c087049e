// Value types for importing the history of another chat (docs/import-design.md). The enumerators' numbers are
// also used in the log, in the state and in the API, so they must not change.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "chat/model/types.h"

namespace parley::chat {

// An *import key* is a text that identifies something in the source chat. The state keeps the key of
// everything that was imported, so that nothing is imported twice.
inline constexpr std::size_t kMaxImportKeyBytes = 256;

enum class ImportKeyKind : std::uint8_t {
  account = 1,
  conversation = 2,
  message = 3,
  member = 4,
  picture = 5
};

// The set of keys within which an import key is unique.
struct ImportScope {
  ImportKeyKind kind{};
  // The value depends on `kind`:
  // - For a message, the first conversation into which the message's source conversation was imported. (One
  //   source conversation can be imported into several conversations.)
  // - For a member, the room to which the member was added.
  // - For the other kinds, none.
  ConversationId conversation;
  bool operator==(const ImportScope&) const = default;
};

// Returns the import key of a room's member or of a picture. Unlike other import keys, these keys are ids in
// the destination chat, not in the source chat. A member's key is the member's account id. A picture's key is
// the id of the account or room that has the picture.
[[nodiscard]] std::string import_key_of(auto id) { return std::to_string(id.value()); }

// What an earlier import has stored under one key.
struct ImportedItem {
  std::uint64_t id = 0;  // The id of the account, conversation, message or file. Zero if the key is unknown.
  // A checksum that the importer chose. It lets a later import notice changes in the source chat.
  std::uint32_t fingerprint = 0;
  std::string account_name;     // Set for an account.
  ConversationId conversation;  // Set for a message, unless the message has been erased since.
  bool is_erased = false;  // True for a deleted room, and for an account that was erased with its messages.
};

// Selects a conversation by exactly one of the three fields.
struct ConversationSelector {
  ConversationId id;
  std::string room_key;             // The normalized name of a room.
  std::vector<AccountId> accounts;  // The accounts of a direct conversation or a group, in id order.
};

// The facts by which the importer decides whether it can add history to a conversation.
struct ImportTarget {
  ConversationId id;
  bool is_public = false;
  bool hides_past = false;
  // True if the conversation has a message that was not imported, or if it is a private room or group that
  // all members have left. The API calls this field `is_in_use`.
  bool is_closed_to_imports = false;
  std::int64_t newest_message_unix_ms = 0;
  // The position at which an import last locked or unlocked the conversation. None if no import ever did.
  Position lock_version;
  bool is_locked = false;

  // Whether an import may use this conversation instead of creating one. Rooms are matched only by name, so
  // the source room and this room may have different members. To keep the wrong people from reading the
  // history, both rooms must be public, and neither may hide its past.
  [[nodiscard]] bool can_be_taken_over(bool is_room, bool is_history_public) const {
    return !is_closed_to_imports && lock_version.is_none() &&
           (!is_room || (is_history_public && is_public && !hides_past));
  }
};

}  // namespace parley::chat
