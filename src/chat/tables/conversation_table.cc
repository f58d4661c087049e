#include "chat/tables/conversation_table.h"

namespace parley::chat {

ConversationTable::ConversationTable(SQLite::Database& db, std::size_t cache_limit)
    : find_(db, "SELECT conversation FROM member WHERE account = ? AND peer = ?"),
      members_(db, "SELECT low, high FROM conversation WHERE id = ?"),
      of_account_(
          db, "SELECT peer, conversation FROM member WHERE account = ? AND peer > ? ORDER BY peer LIMIT ?"),
      insert_(db, "INSERT INTO conversation (id, low, high) VALUES (?, ?, ?)"),
      insert_member_(db, "INSERT INTO member (account, peer, conversation) VALUES (?, ?, ?)"),
      erase_(db, "DELETE FROM conversation WHERE id = ?"),
      erase_member_(db, "DELETE FROM member WHERE account = ? AND peer = ? AND conversation = ?"),
      by_pair_(cache_limit),
      by_id_(cache_limit) {}

void ConversationTable::clear_cache() {
  by_pair_.clear();
  by_id_.clear();
}

std::optional<ConversationId> ConversationTable::find(const AccountPair& pair) {
  if (const ConversationId* cached = by_pair_.find(pair)) {
    return *cached;
  }
  StatementRun run(find_, pair.low, pair.high);
  if (!run.step()) {
    return std::nullopt;
  }
  return by_pair_.put(pair, run.id<ConversationId>(0));
}

std::optional<AccountPair> ConversationTable::members(ConversationId id) {
  if (const AccountPair* cached = by_id_.find(id)) {
    return *cached;
  }
  StatementRun run(members_, id);
  if (!run.step()) {
    return std::nullopt;
  }
  return by_id_.put(id, {.low = run.id<AccountId>(0), .high = run.id<AccountId>(1)});
}

std::vector<DirectConversationRow> ConversationTable::of_account(AccountId account, AccountId after_peer,
                                                                 std::size_t limit) {
  std::vector<DirectConversationRow> rows;
  StatementRun run(of_account_, account, after_peer, static_cast<std::int64_t>(limit));
  while (run.step()) {
    rows.push_back({.peer = run.id<AccountId>(0), .conversation = run.id<ConversationId>(1)});
  }
  return rows;
}

void ConversationTable::insert(ConversationId id, const AccountPair& pair) {
  StatementRun(insert_, id, pair.low, pair.high).execute();
  StatementRun(insert_member_, pair.low, pair.high, id).execute();
  if (!pair.is_self()) {
    StatementRun(insert_member_, pair.high, pair.low, id).execute();
  }
  by_pair_.put(pair, id);
  by_id_.put(id, pair);
}

void ConversationTable::erase(ConversationId id, const AccountPair& pair) {
  by_pair_.erase(pair);
  by_id_.erase(id);
  StatementRun(erase_, id).execute();
  StatementRun(erase_member_, pair.low, pair.high, id).execute();
  if (!pair.is_self()) {
    StatementRun(erase_member_, pair.high, pair.low, id).execute();
  }
}

}  // namespace parley::chat
