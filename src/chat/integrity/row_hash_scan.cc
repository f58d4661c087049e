#include "chat/integrity/row_hash_scan.h"

#include <sqlite3.h>

#include <array>
#include <limits>
#include <utility>

#include "chat/integrity/column_values.h"

namespace parley::chat {
namespace {

struct ScannedTable {
  std::string_view name;
  int key_columns;
  const char* next_rows_sql;
};

// Indexed by ReplicatedTable. The `state` table is not scanned, because its only row is kept in memory.
constexpr std::array<ScannedTable, 73> kScannedTables = {{
    {"state", 0, ""},
    {"account", 1, "SELECT * FROM account WHERE id > ? ORDER BY id LIMIT ?"},
    {"session", 1, "SELECT * FROM session WHERE position > ? ORDER BY position LIMIT ?"},
    {"conversation", 1, "SELECT * FROM conversation WHERE id > ? ORDER BY id LIMIT ?"},
    {"member", 3,
     "SELECT * FROM member WHERE (account, peer, conversation) > (?, ?, ?) "
     "ORDER BY account, peer, conversation LIMIT ?"},
    {"message", 1, "SELECT * FROM message WHERE id > ? ORDER BY id LIMIT ?"},
    {"result", 2,
     "SELECT * FROM result WHERE (request_id, owner) > (?, ?) ORDER BY request_id, owner LIMIT ?"},
    {"event", 1, "SELECT * FROM event WHERE position > ? ORDER BY position LIMIT ?"},
    {"deletion", 1, "SELECT * FROM deletion WHERE account > ? ORDER BY account LIMIT ?"},
    {"node", 1, "SELECT * FROM node WHERE id > ? ORDER BY id LIMIT ?"},
    {"setting", 1, "SELECT * FROM setting WHERE id > ? ORDER BY id LIMIT ?"},
    {"standing", 1, "SELECT * FROM standing WHERE account > ? ORDER BY account LIMIT ?"},
    {"link", 1, "SELECT * FROM link WHERE id > ? ORDER BY id LIMIT ?"},
    {"device", 1, "SELECT * FROM device WHERE session > ? ORDER BY session LIMIT ?"},
    {"audit", 1, "SELECT * FROM audit WHERE position > ? ORDER BY position LIMIT ?"},
    {"guess", 1, "SELECT * FROM guess WHERE position > ? ORDER BY position LIMIT ?"},
    {"room", 1, "SELECT * FROM room WHERE id > ? ORDER BY id LIMIT ?"},
    {"seat", 2, "SELECT * FROM seat WHERE (room, account) > (?, ?) ORDER BY room, account LIMIT ?"},
    {"mention", 3,
     "SELECT * FROM mention WHERE (room, account, message) > (?, ?, ?) ORDER BY room, account, message LIMIT "
     "?"},
    {"detail", 1, "SELECT * FROM detail WHERE message > ? ORDER BY message LIMIT ?"},
    {"earlier_text", 1, "SELECT * FROM earlier_text WHERE position > ? ORDER BY position LIMIT ?"},
    {"reaction", 2,
     "SELECT * FROM reaction WHERE (message, position) > (?, ?) ORDER BY message, position LIMIT ?"},
    {"profile", 1, "SELECT * FROM profile WHERE account > ? ORDER BY account LIMIT ?"},
    {"home", 2, "SELECT * FROM home WHERE (account, position) > (?, ?) ORDER BY account, position LIMIT ?"},
    {"file", 1, "SELECT * FROM file WHERE id > ? ORDER BY id LIMIT ?"},
    {"chunk", 2, "SELECT * FROM chunk WHERE (file, number) > (?, ?) ORDER BY file, number LIMIT ?"},
    {"file_use", 2, "SELECT * FROM file_use WHERE (holder, place) > (?, ?) ORDER BY holder, place LIMIT ?"},
    {"space", 1, "SELECT * FROM space WHERE account > ? ORDER BY account LIMIT ?"},
    {"task", 2, "SELECT * FROM task WHERE (kind, subject) > (?, ?) ORDER BY kind, subject LIMIT ?"},
    {"addition", 2, "SELECT * FROM addition WHERE (account, room) > (?, ?) ORDER BY account, room LIMIT ?"},
    {"activity", 3,
     "SELECT * FROM activity WHERE (account, position, is_thread) > (?, ?, ?) ORDER BY account, position, "
     "is_thread LIMIT ?"},
    {"activity_count", 1, "SELECT * FROM activity_count WHERE account > ? ORDER BY account LIMIT ?"},
    {"departure", 2, "SELECT * FROM departure WHERE (account, room) > (?, ?) ORDER BY account, room LIMIT ?"},
    {"thread", 1, "SELECT * FROM thread WHERE id > ? ORDER BY id LIMIT ?"},
    {"thread_reply", 1, "SELECT * FROM thread_reply WHERE message > ? ORDER BY message LIMIT ?"},
    {"follower", 2,
     "SELECT * FROM follower WHERE (thread, account) > (?, ?) ORDER BY thread, account LIMIT ?"},
    {"thread_mention", 3,
     "SELECT * FROM thread_mention WHERE (room, account, message) > (?, ?, ?) ORDER BY room, account, "
     "message LIMIT ?"},
    {"saved", 2, "SELECT * FROM saved WHERE (account, message) > (?, ?) ORDER BY account, message LIMIT ?"},
    {"preference", 2,
     "SELECT * FROM preference WHERE (account, conversation) > (?, ?) ORDER BY account, conversation LIMIT "
     "?"},
    {"quiet_hours", 1, "SELECT * FROM quiet_hours WHERE account > ? ORDER BY account LIMIT ?"},
    {"default_room", 1, "SELECT * FROM default_room WHERE room > ? ORDER BY room LIMIT ?"},
    {"room_group", 1, "SELECT * FROM room_group WHERE room > ? ORDER BY room LIMIT ?"},
    {"former_name", 1, "SELECT * FROM former_name WHERE position > ? ORDER BY position LIMIT ?"},
    {"join_notice", 2,
     "SELECT * FROM join_notice WHERE (room, position) > (?, ?) ORDER BY room, position LIMIT ?"},
    {"pending_join", 2,
     "SELECT * FROM pending_join WHERE (room, account) > (?, ?) ORDER BY room, account LIMIT ?"},
    {"link_rooms", 1, "SELECT * FROM link_rooms WHERE link > ? ORDER BY link LIMIT ?"},
    {"text_setting", 1, "SELECT * FROM text_setting WHERE id > ? ORDER BY id LIMIT ?"},
    {"caption", 1, "SELECT * FROM caption WHERE message > ? ORDER BY message LIMIT ?"},
    {"deferred_change", 3,
     "SELECT * FROM deferred_change WHERE (room, position, audience) > (?, ?, ?) ORDER BY room, position, "
     "audience LIMIT ?"},
    {"item_pace", 1, "SELECT * FROM item_pace WHERE id > ? ORDER BY id LIMIT ?"},
    {"record", 1, "SELECT * FROM record WHERE id > ? ORDER BY id LIMIT ?"},
    {"bot", 1, "SELECT * FROM bot WHERE account > ? ORDER BY account LIMIT ?"},
    {"bot_token", 1, "SELECT * FROM bot_token WHERE id > ? ORDER BY id LIMIT ?"},
    {"hook", 1, "SELECT * FROM hook WHERE id > ? ORDER BY id LIMIT ?"},
    {"hook_key", 1, "SELECT * FROM hook_key WHERE position > ? ORDER BY position LIMIT ?"},
    {"subscription", 1, "SELECT * FROM subscription WHERE id > ? ORDER BY id LIMIT ?"},
    {"send_budget", 1, "SELECT * FROM send_budget WHERE subject > ? ORDER BY subject LIMIT ?"},
    {"import_key", 3,
     "SELECT * FROM import_key WHERE (kind, scope, key) > (?, ?, ?) ORDER BY kind, scope, key LIMIT ?"},
    {"import_lock", 1, "SELECT * FROM import_lock WHERE conversation > ? ORDER BY conversation LIMIT ?"},
    {"login_policy", 1, "SELECT * FROM login_policy WHERE id > ? ORDER BY id LIMIT ?"},
    {"session_deadline", 1, "SELECT * FROM session_deadline WHERE session > ? ORDER BY session LIMIT ?"},
    {"second_factor", 1, "SELECT * FROM second_factor WHERE id > ? ORDER BY id LIMIT ?"},
    {"recovery_code", 2,
     "SELECT * FROM recovery_code WHERE (account, hash) > (?, ?) ORDER BY account, hash LIMIT ?"},
    {"wrong_code", 1, "SELECT * FROM wrong_code WHERE account > ? ORDER BY account LIMIT ?"},
    {"login_ticket", 1, "SELECT * FROM login_ticket WHERE position > ? ORDER BY position LIMIT ?"},
    {"sso_provider", 1, "SELECT * FROM sso_provider WHERE id > ? ORDER BY id LIMIT ?"},
    {"sso_identity", 1, "SELECT * FROM sso_identity WHERE account > ? ORDER BY account LIMIT ?"},
    {"erased", 1, "SELECT * FROM erased WHERE id > ? ORDER BY id LIMIT ?"},
    {"erasure_version", 1, "SELECT * FROM erasure_version WHERE id > ? ORDER BY id LIMIT ?"},
    {"erasure_cursor", 1, "SELECT * FROM erasure_cursor WHERE account > ? ORDER BY account LIMIT ?"},
    {"retention", 1, "SELECT * FROM retention WHERE room > ? ORDER BY room LIMIT ?"},
    {"retention_mark", 1, "SELECT * FROM retention_mark WHERE day > ? ORDER BY day LIMIT ?"},
    {"retention_clock", 1, "SELECT * FROM retention_clock WHERE id > ? ORDER BY id LIMIT ?"},
}};
constexpr auto kFirstTable = ReplicatedTable::account;
constexpr auto kLastOfFirstFormat = ReplicatedTable::node;
constexpr auto kEnd = static_cast<ReplicatedTable>(kScannedTables.size());

std::size_t table_index(ReplicatedTable table) { return static_cast<std::size_t>(table); }

// Reads each column through its sqlite3_value, which takes less time than two or three sqlite3_column_*()
// calls. The value is not protected by a mutex, which is safe because only this thread uses the connection.
std::uint64_t hash_of_current_row(ReplicatedTable table, sqlite3_stmt* row, int columns) {
  RowHash hash(table);
  for (int column = 0; column < columns; ++column) {
    add_column_to_hash(hash, sqlite3_column_value(row, column));
  }
  return hash.value();
}

RowKey key_of_current_row(ReplicatedTable table, sqlite3_stmt* row) {
  RowKey key;
  for (int column = 0; column < key_columns(table); ++column) {
    add_column_to_key(key, sqlite3_column_value(row, column));
  }
  return key;
}

}  // namespace

std::optional<ReplicatedTable> scanned_table_named(std::string_view name) {
  for (std::size_t i = table_index(kFirstTable); i < kScannedTables.size(); ++i) {
    if (kScannedTables[i].name == name) {
      return static_cast<ReplicatedTable>(i);
    }
  }
  return std::nullopt;
}

int key_columns(ReplicatedTable table) { return kScannedTables[table_index(table)].key_columns; }

RowHashScan::RowHashScan(SQLite::Database& db) : db_(db) { begin_table(kFirstTable); }

void RowHashScan::Finalize::operator()(sqlite3_stmt* statement) const { sqlite3_finalize(statement); }

sqlite3_stmt* RowHashScan::prepare() {
  if (!next_rows_query_) {
    sqlite3_stmt* statement = nullptr;
    const int code = sqlite3_prepare_v2(
        db_.getHandle(), kScannedTables[table_index(current_table_)].next_rows_sql, -1, &statement, nullptr);
    if (code != SQLITE_OK) {
      throw SQLite::Exception(db_.getHandle(), code);
    }
    next_rows_query_.reset(statement);
  }
  return next_rows_query_.get();
}

void RowHashScan::begin_table(ReplicatedTable table) {
  current_table_ = table;
  next_rows_query_.reset();
  last_key_.clear();
  if (table == kEnd) {
    return;
  }
  // Start from a key that is lower than that of any row.
  last_key_.assign(static_cast<std::size_t>(key_columns(table)), std::numeric_limits<std::int64_t>::min());
  if (table == ReplicatedTable::result) {
    last_key_.front() = std::string();
  }
}

bool RowHashScan::step(int max_rows) {
  while (current_table_ != kEnd && max_rows > 0) {
    const bool table_exists = current_table_ <= kLastOfFirstFormat || next_rows_query_ ||
                              db_.tableExists(std::string(kScannedTables[table_index(current_table_)].name));
    const int row_count = table_exists ? hash_rows(max_rows) : 0;
    if (row_count < max_rows) {
      begin_table(static_cast<ReplicatedTable>(table_index(current_table_) + 1));
    }
    max_rows -= row_count;
  }
  return current_table_ == kEnd;
}

// Hashes at most `max_rows` rows of the current table and returns their number. It uses SQLite's C API,
// because SQLiteCpp's column objects would take more time than all the other work together.
int RowHashScan::hash_rows(int max_rows) {
  sqlite3_stmt* const rows = prepare();
  const std::unique_ptr<sqlite3_stmt, decltype(&sqlite3_reset)> reset_guard(rows, &sqlite3_reset);
  const RowKey after = last_key_;  // A copy, because bound values must not change while the query runs.
  int parameter = 0;
  for (const auto& value : after) {
    if (const auto* number = std::get_if<std::int64_t>(&value)) {
      sqlite3_bind_int64(rows, ++parameter, *number);
    } else {
      const auto& bytes = std::get<std::string>(value);
      sqlite3_bind_blob(rows, ++parameter, bytes.data(), static_cast<int>(bytes.size()), SQLITE_STATIC);
    }
  }
  sqlite3_bind_int(rows, ++parameter, max_rows);
  const int columns = sqlite3_column_count(rows);
  int row_count = 0;
  int code = sqlite3_step(rows);
  for (; code == SQLITE_ROW; code = sqlite3_step(rows)) {
    sum_ += hash_of_current_row(current_table_, rows, columns);
    // The next batch resumes after this key. A batch with fewer rows ends the table, so it needs no key.
    if (++row_count == max_rows) {
      last_key_ = key_of_current_row(current_table_, rows);
    }
  }
  if (code != SQLITE_DONE) {
    throw SQLite::Exception(db_.getHandle(), code);
  }
  return row_count;
}

}  // namespace parley::chat
