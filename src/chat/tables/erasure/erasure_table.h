// ErasureTable records which accounts are erased and which rooms are deleted, and how far the erasure of
// messages has come. It also searches other tables for the rows to erase. Each of those other tables has a
// class of its own. If that class caches the rows, they must be deleted through that class. ErasureTable
// deletes only rows that are not cached.
//
// ErasureTable's own tables exist from state format 9 on. Private to chat, and used only on the thread that
// owns the Store.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/request_id.h"
#include "chat/model/erasure_types.h"
#include "chat/model/lanes.h"
#include "chat/sqlite/statements.h"

namespace parley::chat {

// How far an erasure has come. The erasure continues with the first message after `message` in this lane.
struct ErasureCursor {
  ConversationId conversation;
  Lane lane = 0;
  MessageId message;
};

// The facts that decide whether a message is erased.
struct ErasureCandidate {
  MessageId id;
  AccountId sender;
  std::int64_t sent_at_unix_ms = 0;
  base::RequestId request_id;  // None for an imported message.
  bool has_reaction = false;   // Whether the account that is being erased has reacted to the message.
};

class ErasureTable {
 public:
  ErasureTable(SQLite::Database& db, const StateFormat& format)
      : sql_(db, format, StateFormat::v9_logins_and_erasure) {}
  void clear_cache();

  // An erased account and a deleted room keep their rows in `account` and `room`, without their names,
  // because events, the audit log and import keys refer to their ids.
  void mark_erased(AccountId account, bool with_messages) { put(account.value(), with_messages); }
  void mark_deleted(RoomId room) { put(room.value(), true); }
  [[nodiscard]] bool are_messages_erased(AccountId account) { return includes_messages(account.value()); }
  [[nodiscard]] bool is_deleted(RoomId room) { return includes_messages(room.value()); }
  // The field `is_in_progress` of the results is not set.
  [[nodiscard]] std::vector<DeletedAccount> deleted_accounts(AccountId after, std::size_t limit);

  // The last position at which a message was erased from a room, or none. The result is cached.
  [[nodiscard]] Position version();
  void set_version(Position position);

  // These functions read and write the cursor that records how far the erasure of `account`'s messages in
  // rooms has come. If `account` is none, they use the cursor of the retention pass instead.
  [[nodiscard]] ErasureCursor cursor(AccountId account);
  void put_cursor(AccountId account, const ErasureCursor& cursor);
  void erase_cursor(AccountId account);

  // The next two functions do not see messages that are still in the insert buffer.
  //
  // Returns a cursor at the start of the first lane that has messages. The search begins at lane `lane` of
  // `conversation`, and continues through the higher lanes and then through the conversations with higher
  // ids.
  [[nodiscard]] std::optional<ErasureCursor> first_lane_from(ConversationId conversation, Lane lane);
  [[nodiscard]] std::vector<ErasureCandidate> candidates_after(const ErasureCursor& cursor,
                                                               AccountId reacting, std::size_t limit);
  // Both functions return none after the last room or group.
  [[nodiscard]] RoomId next_room(RoomId after);
  [[nodiscard]] RoomId next_group(RoomId after);

  // These functions return the number of rows that they have deleted.
  std::size_t erase_reactions(MessageId message, std::size_t limit);
  std::size_t erase_reactions_by(MessageId message, AccountId account);
  std::size_t erase_saved(MessageId message, std::size_t limit);
  std::size_t erase_join_notices(RoomId room, std::size_t limit);

 private:
  void put(std::uint64_t id, bool with_messages);
  [[nodiscard]] bool includes_messages(std::uint64_t id);

  Statements sql_;
  std::optional<Position> version_;
  std::optional<bool> has_erased_any_;  // Cached. If false, includes_messages() needs no query.
};

}  // namespace parley::chat
