// Private to chat: all tables over one connection. Used by the StateMachine
// (which writes) and by each Reader (which does not). Owned by: one of them; its thread.
#pragma once

#include <cstddef>
#include <cstdint>

#include "chat/access_tables.h"
#include "chat/account_table.h"
#include "chat/event_table.h"
#include "chat/file_table.h"
#include "chat/format_limits.h"
#include "chat/message_table.h"
#include "chat/node_table.h"
#include "chat/result_table.h"
#include "chat/room_tables.h"
#include "chat/row_hash.h"
#include "chat/session_table.h"
#include "chat/sqlite.h"
#include "chat/state_row.h"
#include "chat/task_table.h"

namespace parley::chat {

struct Store {
  Store(SQLite::Database& db, std::size_t cache_limit)
      : state_rows(db),
        accounts(db, cache_limit),
        sessions(db, cache_limit),
        conversations(db, cache_limit),
        messages(db, hints),
        results(db, hints),
        events(db),
        nodes(db),
        access(db, format),
        audit(db, format),
        guesses(db, format),
        rooms(db, format, cache_limit),
        details(db, format),
        profiles(db, format),
        files(db, format),
        tasks(db, format) {}

  // After a rollback, and when a reader's snapshot changes: what was derived is rebuilt from the database.
  void reload() {
    accounts.forget_cached();
    sessions.forget_cached();
    conversations.forget_cached();
    messages.forget_cached();
    results.forget_cached();
    access.forget_cached();
    guesses.forget_cached();
    rooms.forget_cached();
    details.forget_cached();
    files.forget_cached();
    tasks.forget_cached();
    row = state_rows.load();
    format = state_rows.load_format();
  }

  // chat/rows_behind.h
  void write_behind() {
    messages.write_behind();
    results.write_behind();
  }
  [[nodiscard]] std::uint64_t hash_behind() const { return messages.hash_behind() + results.hash_behind(); }

  [[nodiscard]] bool is_alive(AccountId id) {
    const auto account = accounts.find(id);
    return account && account->alive;
  }
  // Whether the account is neither deleted nor disabled.
  [[nodiscard]] bool is_active(AccountId id) {
    return is_alive(id) && access.standing(id) != Standing::disabled;
  }

  [[nodiscard]] std::string name_of(AccountId id);
  // Alive.
  [[nodiscard]] std::optional<AccountRow> find(const Whom& whom);
  // Like find(), but also returns a deleted account if `whom` has its id.
  [[nodiscard]] std::optional<AccountRow> find_including_deleted(const Whom& whom);
  [[nodiscard]] GuessBudget guess_budget(NameKey name, AccountId account, const Origin& from) {
    return guesses.budget(name, account, from.network, row.stamp);
  }

  StateFormat format = StateFormat::first;
  RowHints hints;
  StateRowTable state_rows;
  AccountTable accounts;
  SessionTable sessions;
  ConversationTable conversations;
  MessageTable messages;
  ResultTable results;
  EventTable events;
  NodeTable nodes;
  AccessTable access;
  AuditTable audit;
  GuessTable guesses;
  RoomTable rooms;
  DetailTable details;
  ProfileTable profiles;
  FileTable files;
  TaskTable tasks;
  StateRow row;
};

// Inside the window of new request ids.
[[nodiscard]] std::int64_t server_time_unix_ms(const StateRow& row);

// Resuming after a position before this one may miss something.
[[nodiscard]] Position replay_horizon(const StateRow& row, const FormatLimits& limits);

}  // namespace parley::chat
