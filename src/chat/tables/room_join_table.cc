#include "chat/tables/room_join_table.h"

#include <algorithm>
#include <string>

#include "chat/model/byte_encoding.h"
#include "chat/model/format_limits.h"

namespace parley::chat {

void RoomJoinTable::insert_notice(RoomId room, Position position, std::int64_t at_unix_ms,
                                  std::vector<AccountId> accounts) {
  const std::size_t count = accounts.size();
  accounts.resize(std::min(count, kMaxAccountsInSummary));
  sql_.execute("INSERT INTO join_notice VALUES (?, ?, ?, ?, ?)", room, position, at_unix_ms, count,
               SqlBlob{encode_ids(accounts)});
}

std::vector<JoinNotice> RoomJoinTable::notices_between(RoomId room, Position after, Position before,
                                                       std::size_t limit) {
  struct Row {
    Position position;
    std::int64_t at_unix_ms = 0;
    std::uint32_t count = 0;
    std::string accounts;
  };
  std::vector<JoinNotice> notices;
  for (const Row& row :
       sql_.all<Row>("SELECT position, at_unix_ms, count, accounts FROM join_notice WHERE room = ? AND "
                     "position > ? AND position < ? ORDER BY position DESC LIMIT ?",
                     room, after, before, limit)) {
    notices.push_back({row.position, row.at_unix_ms, decode_ids<AccountId>(row.accounts), row.count});
  }
  std::ranges::reverse(notices);
  return notices;
}

void RoomJoinTable::put_pending(const PendingJoin& join) {
  sql_.execute("INSERT OR REPLACE INTO pending_join VALUES (?, ?, ?)", join.room, join.account,
               join.is_invited);
}

void RoomJoinTable::erase_pending(const PendingJoin& join) {
  sql_.execute("DELETE FROM pending_join WHERE room = ? AND account = ?", join.room, join.account);
}

std::vector<PendingJoin> RoomJoinTable::first_pending(std::size_t limit) {
  return sql_.all<PendingJoin>("SELECT * FROM pending_join ORDER BY room, account LIMIT ?", limit);
}

}  // namespace parley::chat
