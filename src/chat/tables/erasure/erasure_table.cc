#include "chat/tables/erasure/erasure_table.h"

namespace parley::chat {

void ErasureTable::clear_cache() {
  version_.reset();
  has_erased_any_.reset();
}

void ErasureTable::put(std::uint64_t id, bool with_messages) {
  has_erased_any_ = true;
  sql_.execute("INSERT OR REPLACE INTO erased VALUES (?, ?)", id, with_messages || includes_messages(id));
}

bool ErasureTable::includes_messages(std::uint64_t id) {
  if (!has_erased_any_) {
    has_erased_any_ = sql_.first<int>("SELECT 1 FROM erased WHERE id > 0").has_value();
  }
  return *has_erased_any_ &&
         sql_.first<bool>("SELECT with_messages FROM erased WHERE id = ?", id).value_or(false);
}

std::vector<DeletedAccount> ErasureTable::deleted_accounts(AccountId after, std::size_t limit) {
  return sql_.all<DeletedAccount>(
      "SELECT id, name, created_at_unix_ms, with_messages IS NOT NULL, with_messages IS 1, 0 FROM account "
      "INDEXED BY account_deleted LEFT JOIN erased USING (id) WHERE alive = 0 AND id > ? AND NOT EXISTS "
      "(SELECT 1 FROM bot WHERE bot.account = account.id) ORDER BY id LIMIT ?",
      after, limit);
}

Position ErasureTable::version() {
  if (!version_) {
    version_ = sql_.first<Position>("SELECT position FROM erasure_version WHERE id = 1").value_or(Position());
  }
  return *version_;
}

void ErasureTable::set_version(Position position) {
  version_ = position;
  sql_.execute("INSERT OR REPLACE INTO erasure_version VALUES (1, ?)", position);
}

ErasureCursor ErasureTable::cursor(AccountId account) {
  return sql_
      .first<ErasureCursor>("SELECT conversation, lane, message FROM erasure_cursor WHERE account = ?",
                            account)
      .value_or(ErasureCursor());
}

void ErasureTable::put_cursor(AccountId account, const ErasureCursor& cursor) {
  sql_.execute("INSERT OR REPLACE INTO erasure_cursor VALUES (?, ?, ?, ?)", account, cursor.conversation,
               cursor.lane, cursor.message);
}

void ErasureTable::erase_cursor(AccountId account) {
  sql_.execute("DELETE FROM erasure_cursor WHERE account = ?", account);
}

std::optional<ErasureCursor> ErasureTable::first_lane_from(ConversationId conversation, Lane lane) {
  return sql_.first<ErasureCursor>(
      "SELECT conversation, lane, 0 FROM message WHERE (conversation, lane) >= (?, ?) ORDER BY conversation, "
      "lane LIMIT 1",
      conversation, lane);
}

std::vector<ErasureCandidate> ErasureTable::candidates_after(const ErasureCursor& cursor, AccountId reacting,
                                                             std::size_t limit) {
  return sql_.all<ErasureCandidate>(
      "SELECT id, sender, sent_at_unix_ms, request_id, EXISTS (SELECT 1 FROM reaction WHERE reaction.message "
      "= id AND "
      "account = ?) FROM message WHERE conversation = ? AND lane = ? AND id > ? ORDER BY id LIMIT ?",
      reacting, cursor.conversation, cursor.lane, cursor.message, limit);
}

RoomId ErasureTable::next_room(RoomId after) {
  return sql_.first<RoomId>("SELECT id FROM room WHERE id > ? ORDER BY id LIMIT 1", after).value_or(RoomId());
}

RoomId ErasureTable::next_group(RoomId after) {
  return sql_.first<RoomId>("SELECT room FROM room_group WHERE room > ? ORDER BY room LIMIT 1", after)
      .value_or(RoomId());
}

std::size_t ErasureTable::erase_reactions(MessageId message, std::size_t limit) {
  return sql_.execute(
      "DELETE FROM reaction WHERE message = ?1 AND position IN (SELECT position FROM reaction WHERE message "
      "= ?1 ORDER BY position LIMIT ?2)",
      message, limit);
}

std::size_t ErasureTable::erase_reactions_by(MessageId message, AccountId account) {
  return sql_.execute("DELETE FROM reaction WHERE message = ? AND account = ?", message, account);
}

std::size_t ErasureTable::erase_saved(MessageId message, std::size_t limit) {
  return sql_.execute(
      "DELETE FROM saved WHERE message = ?1 AND account IN (SELECT account FROM saved WHERE message = ?1 "
      "ORDER BY account LIMIT ?2)",
      message, limit);
}

std::size_t ErasureTable::erase_join_notices(RoomId room, std::size_t limit) {
  return sql_.execute(
      "DELETE FROM join_notice WHERE room = ?1 AND position IN (SELECT position FROM join_notice WHERE room "
      "= ?1 ORDER BY position LIMIT ?2)",
      room, limit);
}

}  // namespace parley::chat
