#include "lab/protocols/raft_storage.h"

#include <cstdint>
#include <string>
#include <utility>

#include "lab/chat/request_json.h"
#include "lab/protocols/raft_adapter.h"
#include "lab/protocols/raft_messages.h"
#include "raft/codec.h"

namespace parley::lab::raft_adapter {
namespace {

// raft_state has one row. A vote for server 0 means that there is no vote.
constexpr const char* kRaftSchema = R"(
  CREATE TABLE IF NOT EXISTS raft_log(position INTEGER PRIMARY KEY, term, kind, data);
  CREATE TABLE IF NOT EXISTS raft_state(row INTEGER PRIMARY KEY, term, voted_for, applied);
  CREATE TABLE IF NOT EXISTS raft_clients(client PRIMARY KEY, sequence, response) WITHOUT ROWID;
  INSERT OR IGNORE INTO raft_state VALUES (1, 0, 0, 0))";

std::int64_t to_sql(auto id) { return static_cast<std::int64_t>(id.value()); }

template <typename Id>
Id read_id(SQLite::Statement& row, int column) {
  return Id(static_cast<Id::rep>(row.getColumn(column).getInt64()));
}

raft::Entry read_entry(SQLite::Statement& row) {
  return {.index = read_id<raft::Index>(row, 0),
          .term = read_id<raft::Term>(row, 1),
          .kind = static_cast<raft::EntryKind>(row.getColumn(2).getInt()),
          .data = raft::Payload(row.getColumn(3).getString())};
}

raft::HardState read_hard_state(SQLite::Statement& row) {
  raft::HardState state{.term = read_id<raft::Term>(row, 0)};
  if (const auto vote = read_id<ServerId>(row, 1); !vote.is_none()) {
    state.voted_for = member_of(vote);
  }
  return state;
}

}  // namespace

RaftStorage::RaftStorage(SQLite::Database& database) : chat_(database), sql_(database) {
  database.exec(kRaftSchema);
  const auto read_index = [](SQLite::Statement& row) { return read_id<raft::Index>(row, 0); };
  applied_ = sql_.query_one("SELECT applied FROM raft_state", read_index).value();
}

raft::RecoveredLog RaftStorage::recover() {
  raft::RecoveredLog log{
      .hard_state = sql_.query_one("SELECT term, voted_for FROM raft_state", read_hard_state).value(),
      .entries = sql_.query("SELECT * FROM raft_log ORDER BY position", read_entry)};
  for (const raft::Entry& entry : log.entries) {
    log.last = entry.index;
    if (log.terms.empty() || log.terms.back().term != entry.term) {
      log.terms.push_back({entry.index, entry.term});
    }
    auto configuration = raft::configuration_of(entry);
    if (!configuration) {
      throw MalformedInput("The stored Raft log is invalid: " + configuration.error());
    }
    if (*configuration) {
      log.configurations.push_back({entry.index, std::move(**configuration)});
    }
  }
  return log;
}

int RaftStorage::store(const raft::StorageBatch& batch) {
  int discarded = 0;
  sql_.in_transaction([&] {
    if (const auto& state = batch.hard_state) {
      const ServerId vote = state->voted_for ? server_of(*state->voted_for) : ServerId();
      sql_.run("UPDATE raft_state SET term = ?, voted_for = ?", to_sql(state->term), to_sql(vote));
    }
    if (batch.entries.empty()) {
      return;
    }
    discarded = sql_.run("DELETE FROM raft_log WHERE position >= ?", to_sql(batch.entries.front().index));
    for (const raft::Entry& entry : batch.entries) {
      sql_.run("INSERT INTO raft_log VALUES (?, ?, ?, ?)", to_sql(entry.index), to_sql(entry.term),
               static_cast<int>(entry.kind), std::string(entry.data.view()));
    }
  });
  return discarded;
}

std::map<raft::Index, Response> RaftStorage::apply(const std::vector<raft::Entry>& entries) {
  std::map<raft::Index, Response> responses;
  sql_.in_transaction([&] {
    for (const raft::Entry& entry : entries) {
      if (entry.kind == raft::EntryKind::command) {
        responses.emplace(entry.index, apply_command(entry));
      }
    }
    sql_.run("UPDATE raft_state SET applied = ?", to_sql(entries.back().index));
  });
  applied_ = entries.back().index;
  return responses;
}

// Applies a committed command, and returns its response. A retried request can be in the log several times,
// and only its first entry is executed. A request that is older than the client's latest executed request is
// skipped too, because the client no longer waits for its response.
Response RaftStorage::apply_command(const raft::Entry& entry) {
  const auto command = typed_json::parse<Execute>(entry.data.view());
  const auto earlier = sql_.query_one("SELECT response FROM raft_clients WHERE client = ? AND sequence >= ?",
                                      read_text, command.client, command.sequence);
  if (earlier) {
    return parse_response(*earlier).value();
  }
  const std::int64_t position = to_sql(entry.index);
  Response response = chat_.execute(command.request, {.id = {std::to_string(position)}, .order = position});
  sql_.run("REPLACE INTO raft_clients VALUES (?, ?, ?)", command.client, command.sequence,
           format_response(response));
  return response;
}

}  // namespace parley::lab::raft_adapter
