#include "chat/tables/message_detail_table.h"

namespace parley::chat {

std::optional<MessageDetailRow> MessageDetailTable::find(MessageId message) {
  return sql_.first<MessageDetailRow>("SELECT * FROM detail WHERE message = ?", message);
}

void MessageDetailTable::put(const MessageDetailRow& row) {
  sql_.execute("INSERT OR REPLACE INTO detail VALUES (?, ?, ?, ?, ?, ?, ?)", row.message, row.version,
               row.reply_to, row.edited_at_unix_ms, row.is_retracted, row.pinned_in, SqlBlob{row.mentioned});
}

std::size_t MessageDetailTable::mark_orphaned(MessageId message) {
  clear_cache();
  return sql_.execute("UPDATE detail SET pinned_in = -1 WHERE message = ?", message);
}

MessageId MessageDetailTable::first_orphaned() {
  if (!first_orphaned_) {
    first_orphaned_ =
        sql_.first<MessageId>(
                "SELECT message FROM detail WHERE pinned_in = ? AND pinned_in != 0 ORDER BY message", -1)
            .value_or(MessageId());
  }
  return *first_orphaned_;
}

std::size_t MessageDetailTable::erase(MessageId message) {
  clear_cache();
  if (sql_.execute("DELETE FROM detail WHERE message = ?", message) == 0) {
    return 0;
  }
  const std::size_t texts = sql_.execute("DELETE FROM earlier_text WHERE message = ?", message);
  const std::size_t captions = captions_.execute("DELETE FROM caption WHERE message = ?", message);
  return 1 + texts + captions + sql_.execute("DELETE FROM reaction WHERE message = ?", message);
}

std::vector<MessageId> MessageDetailTable::pinned_in(ConversationId conversation) {
  return sql_.all<MessageId>(
      "SELECT message FROM detail WHERE pinned_in = ? AND pinned_in != 0 ORDER BY message", conversation);
}

std::vector<MessageDetailRow> MessageDetailTable::between(MessageId after, MessageId last,
                                                          std::size_t limit) {
  return sql_.all<MessageDetailRow>(
      "SELECT * FROM detail WHERE message > ? AND message <= ? ORDER BY message LIMIT ?", after, last, limit);
}

void MessageDetailTable::insert_caption(MessageId message) {
  captions_.execute("INSERT INTO caption VALUES (?)", message);
}

bool MessageDetailTable::has_caption(MessageId message) {
  return captions_.first<int>("SELECT 1 FROM caption WHERE message = ?", message).has_value();
}

std::vector<EarlierText> MessageDetailTable::earlier_texts(MessageId message) {
  return sql_.all<EarlierText>(
      "SELECT body, written_at_unix_ms FROM earlier_text WHERE message = ? ORDER BY position", message);
}

std::vector<ReactionRow> MessageDetailTable::reactions(MessageId message) {
  return sql_.all<ReactionRow>(
      "SELECT position, account, emoji FROM reaction WHERE message = ? ORDER BY position", message);
}

void MessageDetailTable::insert_earlier_text(MessageId message, Position replaced_at,
                                             const EarlierText& text) {
  sql_.execute("INSERT INTO earlier_text VALUES (?, ?, ?, ?)", replaced_at, message, text.written_at_unix_ms,
               text.body);
}

std::optional<OriginalText> MessageDetailTable::original_text(MessageId message) {
  return sql_.first<OriginalText>(
      "SELECT position, body FROM earlier_text WHERE message = ? ORDER BY position", message);
}

void MessageDetailTable::set_original_text(const OriginalText& text) {
  sql_.execute("UPDATE earlier_text SET body = ? WHERE position = ?", text.body, text.replaced_at);
}

void MessageDetailTable::insert_reaction(MessageId message, const ReactionRow& reaction) {
  sql_.execute("INSERT INTO reaction VALUES (?, ?, ?, ?)", message, reaction.position, reaction.account,
               reaction.emoji);
}

void MessageDetailTable::erase_reaction(MessageId message, Position position) {
  sql_.execute("DELETE FROM reaction WHERE message = ? AND position = ?", message, position);
}

}  // namespace parley::chat
