// PreferenceTable holds what each account has chosen for itself: its preferences for conversations, its quiet
// hours and its saved messages. These are kept in three SQL tables, which exist from state format 5 on.
// Private to chat, and used only on the thread that owns the Store.
#pragma once

#include <optional>
#include <vector>

#include "chat/model/activity_types.h"
#include "chat/sqlite/statements.h"

namespace parley::chat {

struct SavedRow {
  MessageId message;
  Position saved_at;
};

class PreferenceTable {
 public:
  PreferenceTable(SQLite::Database& db, const StateFormat& format)
      : sql_(db, format, StateFormat::v5_activity) {}

  // Returns the defaults if the account has no preferences for the conversation.
  [[nodiscard]] ConversationPreference find(AccountId account, ConversationId conversation);
  [[nodiscard]] std::vector<ConversationPreference> of_account(AccountId account);
  [[nodiscard]] std::size_t count(AccountId account);
  // Stores the account's preferences for one conversation. If they equal the defaults, the row is erased
  // instead.
  void put(AccountId account, const ConversationPreference& preference);

  [[nodiscard]] std::optional<QuietHours> quiet_hours(AccountId account);
  void set_quiet_hours(AccountId account, const std::optional<QuietHours>& hours);

  [[nodiscard]] bool is_saved(AccountId account, MessageId message);
  [[nodiscard]] std::vector<MessageId> saved_ids(AccountId account);
  // Returns the messages that were saved before `position`, most recently saved first.
  [[nodiscard]] std::vector<SavedRow> saved_before(AccountId account, Position position, std::size_t limit);
  void insert_saved(AccountId account, const SavedRow& row);
  // Removes the message from the account's saved messages. Returns true if it was among them.
  bool erase_saved(AccountId account, MessageId message);

  // Erases at most `limit` of the account's preferences and saved messages, and returns their number.
  std::size_t erase_some(AccountId account, std::size_t limit);

 private:
  Statements sql_;
};

}  // namespace parley::chat
