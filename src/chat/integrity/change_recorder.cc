#include "chat/integrity/change_recorder.h"

#include <sqlite3.h>

namespace parley::chat {
namespace {

// Returns true for the tables that do not affect the caches which a Reader keeps from one read snapshot to
// the next. If this function fails to list such a table, each change to that table clears all caches, which
// is slower but still correct. The table `file` is listed because a message with files is never cached. The
// table `seat` is listed because a Reader loads room memberships again in each read snapshot.
bool is_irrelevant_to_caches(ReplicatedTable table) {
  using enum ReplicatedTable;
  switch (table) {
    case result:
    case event:
    case seat:
    case addition:
    case mention:
    case thread_mention:
    case activity:
    case activity_count:
    case follower:
    case deferred_change:
    case item_pace:
    case task:
    case saved:
    case preference:
    case profile:
    case earlier_text:
    case caption:
    case file:
    case chunk:
    case space:
    case device:
    case audit:
    case guess:
    case home:
    case record:
    case hook_key:
    case subscription:
    case send_budget:
    case import_key:
    case import_lock:
    case erased:
    case erasure_version:
    case erasure_cursor:
    case retention:
    case retention_mark:
    case retention_clock:
    case login_policy:
    case session_deadline:
    case second_factor:
    case recovery_code:
    case wrong_code:
    case login_ticket:
    case sso_provider:
    case sso_identity:
      return true;
    default:
      return false;
  }
}

}  // namespace

void ChangeRecorder::record(ReplicatedTable table, int operation, const RowHint* hint) {
  if (!journal_ || changes_.invalidates_everything || is_irrelevant_to_caches(table)) {
    return;
  }
  // A cached message includes data from the rows of its accounts and of its conversation or room, so updating
  // or deleting such a row can make the message stale. Inserting a row cannot, because ids are never reused.
  const bool may_change_messages = operation != SQLITE_INSERT;
  switch (table) {
    case ReplicatedTable::message:
      record_message(operation, hint);
      break;
    case ReplicatedTable::detail:
    case ReplicatedTable::reaction:
    case ReplicatedTable::thread:
    case ReplicatedTable::thread_reply:
    case ReplicatedTable::file_use:
      record_row_of_message(operation);
      break;
    case ReplicatedTable::session:
      changes_.has_changed_sessions = true;
      break;
    case ReplicatedTable::account:
      changes_.has_changed_accounts = true;
      changes_.invalidates_everything = may_change_messages;
      break;
    case ReplicatedTable::conversation:
    case ReplicatedTable::member:
      changes_.has_changed_conversations = true;
      changes_.invalidates_everything = may_change_messages;
      break;
    case ReplicatedTable::room:
      changes_.invalidates_everything = may_change_messages;
      break;
    default:
      changes_.invalidates_everything = true;
  }
  if (changes_.row_count() > ChangeJournal::kMaxRows / 2) {
    changes_ = {.from = changes_.from, .invalidates_everything = true};
  }
}

void ChangeRecorder::record_message(int operation, const RowHint* hint) {
  if (operation == SQLITE_INSERT && hint != nullptr) {
    changes_.lanes.push_back({.location = hint->new_message, .is_added = true});
    return;
  }
  if (operation != SQLITE_INSERT) {
    const MessageLocation before = location(Version::before);
    changes_.lanes.push_back({.location = before, .is_added = false});
    changes_.messages.push_back(before.id);
  }
  if (operation != SQLITE_DELETE) {
    changes_.lanes.push_back({.location = location(Version::after), .is_added = true});
  }
}

// Records a change in a table whose first column is the id of the message to which the row belongs.
void ChangeRecorder::record_row_of_message(int operation) {
  if (operation != SQLITE_INSERT) {
    changes_.messages.emplace_back(column(Version::before, 0));
  }
  if (operation != SQLITE_DELETE) {
    changes_.messages.emplace_back(column(Version::after, 0));
  }
}

std::uint64_t ChangeRecorder::column(Version version, int index) {
  sqlite3_value* value = nullptr;
  const int code = version == Version::after ? sqlite3_preupdate_new(db_, index, &value)
                                             : sqlite3_preupdate_old(db_, index, &value);
  if (code != SQLITE_OK || sqlite3_value_type(value) != SQLITE_INTEGER) {
    changes_.invalidates_everything = true;
    return 0;
  }
  return static_cast<std::uint64_t>(sqlite3_value_int64(value));
}

MessageLocation ChangeRecorder::location(Version version) {
  return {.id = MessageId(column(version, 0)),
          .conversation = ConversationId(column(version, 1)),
          .lane = static_cast<Lane>(column(version, 2))};
}

void ChangeRecorder::publish(Position applied) {
  changes_.to = applied;
  if (journal_) {
    journal_->append(std::move(changes_));
  }
  reset(applied);
}

}  // namespace parley::chat
