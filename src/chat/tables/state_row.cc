#include "chat/tables/state_row.h"

#include "chat/tables/row_hash.h"
#include "chat/tables/schema.h"

namespace parley::chat {

void require_not_given_up(SQLite::Database& db) {
  if (has_hash_columns(db) &&
      db.execAndGet("SELECT hash_version FROM state WHERE id = 0").getInt64() == kGivenUp) {
    throw StateFailure{{.what = "its rows are not those that most nodes have", .is_given_up = true}};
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
  const Blob cluster_id = row.cluster_id.is_none() ? Blob{} : blob_of(row.cluster_id.bytes);
  return hash_of_row(CountedTable::state, row.applied, row.stamp.cluster_time_ms, row.stamp.wall_unix_ms,
                     cluster_id, Blob{row.seed}, blob_of(row.forgotten.bytes), row.results, row.events,
                     row.events_bytes, row.last_dropped_event);
}

StateRow StateRowTable::load() {
  Run run(load_);
  if (!run.step()) {
    throw_damaged("no row in table state");
  }
  StateRow row;
  row.applied = run.id<Position>(0);
  row.stamp = {.cluster_time_ms = run.integer(1), .wall_unix_ms = run.integer(2)};
  if (!run.text(3).empty()) {
    row.cluster_id.bytes = run.array<decltype(row.cluster_id.bytes)>(3);
  }
  row.seed = run.text(4);
  row.forgotten.bytes = run.array<decltype(row.forgotten.bytes)>(5);
  row.results = run.integer(6);
  row.events = run.integer(7);
  row.events_bytes = run.integer(8);
  row.last_dropped_event = run.id<Position>(9);
  return row;
}

StateFormat StateRowTable::load_format() {
  Run run(load_format_);
  return run.step() ? static_cast<StateFormat>(run.integer(0)) : StateFormat::first;
}

StoredHash StateRowTable::load_hash() {
  Run run(load_hash_);
  if (!run.step()) {
    throw_damaged("no row in table state");
  }
  return {.hash = {.version = run.integer(0), .value = run.number(1)}, .position = run.id<Position>(2)};
}

void StateRowTable::store(const StateRow& row, const StateHash& hash) {
  const Blob cluster_id = row.cluster_id.is_none() ? Blob{} : blob_of(row.cluster_id.bytes);
  Run(store_, row.applied, row.stamp.cluster_time_ms, row.stamp.wall_unix_ms, cluster_id, Blob{row.seed},
      blob_of(row.forgotten.bytes), row.results, row.events, row.events_bytes, row.last_dropped_event,
      hash.version, hash.value, row.applied)
      .finish();
}

}  // namespace parley::chat
