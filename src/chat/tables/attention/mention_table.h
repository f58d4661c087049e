// MentionTable holds the rows from which a member's unread mentions in a room are counted. From state format
// 5 on, a quote of the member's message counts as a mention too. Mentions in thread-only replies are in a
// separate SQL table, so that a count which leaves out those replies does not have to read and skip their
// rows. Private to chat, and used only on the thread that owns the Store.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chat/model/lanes.h"
#include "chat/model/room_types.h"
#include "chat/sqlite/statements.h"

namespace parley::chat {

// The members that a message mentions, as stored in the column `mentioned` of its details.
struct StoredMentions {
  std::vector<AccountId> named;
  bool all = false;
  // The following fields are used from state format 5 on.
  // The members that @here mentioned. Absent if the message has no @here mention.
  std::optional<std::vector<AccountId>> here;
  Position all_added_at;  // The position of the edit that added @all, or none if no edit added it.

  [[nodiscard]] bool is_empty() const { return named.empty() && !all && !here; }
  // Returns the accounts in `named`, followed by the other accounts in `here`.
  [[nodiscard]] std::vector<AccountId> accounts() const;
  [[nodiscard]] std::string encode() const;
  [[nodiscard]] static StoredMentions decode(std::string_view bytes);
};

class MentionTable {
 public:
  MentionTable(SQLite::Database& db, const StateFormat& format)
      : in_room_(db, format, StateFormat::v2_rooms), in_thread_(db, format, StateFormat::v5_activity) {}

  // Records that `sender` mentioned `account` in the message. For a mention of @all, pass none as `account`.
  void insert(const MessageLocation& message, AccountId account, AccountId sender);
  // Returns the number of rows deleted.
  std::size_t erase(const MessageLocation& message, AccountId account);
  // Returns an account that has a mention row for the message and is not in `known`, or none. The tables have
  // no index on the message, so this takes up to two index seeks for each account that has mentions in the
  // room.
  [[nodiscard]] AccountId find_other(const MessageLocation& message, const std::vector<AccountId>& known);
  // Counts the member's unread mentions by other accounts in one lane, up to base::kMaxUnreadCounted.
  [[nodiscard]] std::uint32_t count_unread(const RoomMembership& membership, Lane lane);

 private:
  Statements in_room_;
  Statements in_thread_;
};

}  // namespace parley::chat
