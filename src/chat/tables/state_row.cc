#include "chat/tables/state_row.h"

#include "chat/tables/row_hash.h"
#include "chat/tables/schema.h"

namespace parley::chat {

void require_not_diverged(SQLite::Database& db) {
  if (!has_hash_columns(db)) {
    return;
  }
  SQLite::Statement query(db, "SELECT hash_version FROM state WHERE id = 0");
  if (!query.executeStep()) {
    throw_damaged("table `state` is empty");
  }
  if (query.getColumn(0).getInt64() == kDivergedHashVersion) {
    throw StateException{
        {.what = "the state has diverged from that of the majority of nodes", .is_diverged = true}};
  }
}

StateRowTable::StateRowTable(SQLite::Database& db)
    : load_(db,
            "SELECT applied, cluster_time_ms, wall_unix_ms, cluster_id, seed, forgotten_request, results, "
            "events, events_bytes, last_dropped_event FROM state WHERE id = 0"),
      load_hash_(db, "SELECT hash_version, hash, hash_position FROM state WHERE id = 0"),
      load_format_(db, "PRAGMA user_version"),
      store_(db,
             "UPDATE state SET applied = ?, cluster_time_ms = ?, wall_unix_ms = ?, cluster_id = ?, seed = ?, "
             "forgotten_request = ?, results = ?, events = ?, events_bytes = ?, last_dropped_event = ?, "
             "hash_version = ?, hash = ?, hash_position = ? WHERE id = 0") {}

std::uint64_t hash_of(const StateRow& row) {
  const SqlBlob cluster_id = row.cluster_id.is_none() ? SqlBlob{} : to_sql_blob(row.cluster_id.bytes);
  return hash_of_row(ReplicatedTable::state, row.applied, row.timestamp.cluster_time_ms,
                     row.timestamp.wall_unix_ms, cluster_id, SqlBlob{row.seed},
                     to_sql_blob(row.highest_forgotten_id.bytes), row.result_count, row.event_count,
                     row.events_bytes, row.last_dropped_event);
}

StateRow StateRowTable::load() {
  StatementRun run(load_);
  if (!run.step()) {
    throw_damaged("table `state` is empty");
  }
  StateRow row;
  row.applied = run.id<Position>(0);
  row.timestamp = {.cluster_time_ms = run.integer(1), .wall_unix_ms = run.integer(2)};
  if (!run.text(3).empty()) {
    row.cluster_id.bytes = run.array<decltype(row.cluster_id.bytes)>(3);
  }
  row.seed = run.text(4);
  row.highest_forgotten_id.bytes = run.array<decltype(row.highest_forgotten_id.bytes)>(5);
  row.result_count = run.integer(6);
  row.event_count = run.integer(7);
  row.events_bytes = run.integer(8);
  row.last_dropped_event = run.id<Position>(9);
  return row;
}

StateFormat StateRowTable::load_format() {
  StatementRun run(load_format_);
  return run.step() ? static_cast<StateFormat>(run.integer(0)) : StateFormat::v1;
}

StoredHash StateRowTable::load_hash() {
  StatementRun run(load_hash_);
  if (!run.step()) {
    throw_damaged("table `state` is empty");
  }
  return {.hash = {.version = run.integer(0), .value = run.unsigned_integer(1)},
          .position = run.id<Position>(2)};
}

void StateRowTable::store(const StateRow& row, const StateHash& hash) {
  const SqlBlob cluster_id = row.cluster_id.is_none() ? SqlBlob{} : to_sql_blob(row.cluster_id.bytes);
  StatementRun(store_, row.applied, row.timestamp.cluster_time_ms, row.timestamp.wall_unix_ms, cluster_id,
               SqlBlob{row.seed}, to_sql_blob(row.highest_forgotten_id.bytes), row.result_count,
               row.event_count, row.events_bytes, row.last_dropped_event, hash.version, hash.value,
               row.applied)
      .execute();
}

}  // namespace parley::chat
