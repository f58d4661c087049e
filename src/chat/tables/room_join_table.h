// RoomJoinTable stores the join notices of rooms, and the pending joins. A pending join records that a task
// has yet to add a new account to a room. The SQL tables of this class exist from state format 5 on. Private
// to chat, and used only on the thread that owns the Store.
#pragma once

#include <vector>

#include "chat/model/room_types.h"
#include "chat/sqlite/statements.h"

namespace parley::chat {

struct PendingJoin {
  RoomId room;
  AccountId account;
  // True if the room is named in the account's invitation. Otherwise the join was queued because the room was
  // a default room, and the account joins only if the room is still a default room when the task runs.
  bool is_invited = false;
};

class RoomJoinTable {
 public:
  RoomJoinTable(SQLite::Database& db, const StateFormat& format)
      : sql_(db, format, StateFormat::v5_activity) {}

  void insert_notice(RoomId room, Position position, std::int64_t at_unix_ms,
                     std::vector<AccountId> accounts);
  // Returns the newest `limit` notices strictly between the two positions, oldest first.
  [[nodiscard]] std::vector<JoinNotice> notices_between(RoomId room, Position after, Position before,
                                                        std::size_t limit);

  void put_pending(const PendingJoin& join);
  void erase_pending(const PendingJoin& join);
  // Returns the first `limit` pending joins, sorted by room.
  [[nodiscard]] std::vector<PendingJoin> first_pending(std::size_t limit);

 private:
  Statements sql_;
};

}  // namespace parley::chat
