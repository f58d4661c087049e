#include "chat/tables/attention/preference_table.h"

namespace parley::chat {

ConversationPreference PreferenceTable::find(AccountId account, ConversationId conversation) {
  return sql_
      .first<ConversationPreference>(
          "SELECT conversation, level, favorite FROM preference WHERE account = ? AND conversation = ?",
          account, conversation)
      .value_or(ConversationPreference{conversation});
}

std::vector<ConversationPreference> PreferenceTable::of_account(AccountId account) {
  return sql_.all<ConversationPreference>(
      "SELECT conversation, level, favorite FROM preference WHERE account = ? ORDER BY conversation",
      account);
}

std::size_t PreferenceTable::count(AccountId account) {
  return sql_.first<std::size_t>("SELECT count(*) FROM preference WHERE account = ?", account).value_or(0);
}

void PreferenceTable::put(AccountId account, const ConversationPreference& preference) {
  if (preference == ConversationPreference{preference.conversation}) {
    sql_.execute("DELETE FROM preference WHERE account = ? AND conversation = ?", account,
                 preference.conversation);
  } else {
    sql_.execute("INSERT OR REPLACE INTO preference VALUES (?, ?, ?, ?)", account, preference.conversation,
                 preference.level, preference.is_favorite);
  }
}

std::optional<QuietHours> PreferenceTable::quiet_hours(AccountId account) {
  return sql_.first<QuietHours>(
      "SELECT start_minute, end_minute, time_zone FROM quiet_hours WHERE account = ?", account);
}

void PreferenceTable::set_quiet_hours(AccountId account, const std::optional<QuietHours>& hours) {
  if (hours) {
    sql_.execute("INSERT OR REPLACE INTO quiet_hours VALUES (?, ?, ?, ?)", account, hours->start_minute,
                 hours->end_minute, hours->time_zone);
  } else {
    sql_.execute("DELETE FROM quiet_hours WHERE account = ?", account);
  }
}

bool PreferenceTable::is_saved(AccountId account, MessageId message) {
  return sql_.first<int>("SELECT 1 FROM saved WHERE account = ? AND message = ?", account, message)
      .has_value();
}

std::vector<MessageId> PreferenceTable::saved_ids(AccountId account) {
  return sql_.all<MessageId>("SELECT message FROM saved WHERE account = ? ORDER BY message", account);
}

std::vector<SavedRow> PreferenceTable::saved_before(AccountId account, Position position, std::size_t limit) {
  return sql_.all<SavedRow>(
      "SELECT message, position FROM saved WHERE account = ? AND position < ? ORDER BY position DESC LIMIT ?",
      account, position, limit);
}

void PreferenceTable::insert_saved(AccountId account, const SavedRow& row) {
  sql_.execute("INSERT INTO saved VALUES (?, ?, ?)", account, row.message, row.saved_at);
}

bool PreferenceTable::erase_saved(AccountId account, MessageId message) {
  return sql_.execute("DELETE FROM saved WHERE account = ? AND message = ?", account, message) > 0;
}

std::size_t PreferenceTable::erase_some(AccountId account, std::size_t limit) {
  const std::size_t saved = sql_.execute(
      "DELETE FROM saved WHERE account = ?1 AND message IN (SELECT message FROM saved WHERE account = ?1 "
      "ORDER BY message LIMIT ?2)",
      account, limit);
  return saved + sql_.execute(
                     "DELETE FROM preference WHERE account = ?1 AND conversation IN (SELECT conversation "
                     "FROM preference WHERE account = ?1 ORDER BY conversation LIMIT ?2)",
                     account, limit - saved);
}

}  // namespace parley::chat
