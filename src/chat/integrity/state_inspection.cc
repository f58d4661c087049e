#include "chat/integrity/state_inspection.h"

#include <sqlite3.h>

#include <utility>

#include "chat/integrity/row_hash_scan.h"
#include "chat/sqlite/sqlite.h"
#include "chat/tables/file_table.h"
#include "chat/tables/schema.h"
#include "chat/tables/state_row.h"

namespace parley::chat {
namespace {

void throw_if_stopped(const std::stop_token& stop) {
  if (stop.stop_requested()) {
    throw StateException{
        {.what = "the check of the state was interrupted because the process is shutting down"}};
  }
}

std::uint64_t sum_row_hashes(SQLite::Database& db, const std::stop_token& stop) {
  constexpr int kRowsPerStep = 100'000;
  RowHashScan scan(db);
  while (!scan.step(kRowsPerStep)) {
    throw_if_stopped(stop);
  }
  return scan.sum();
}

}  // namespace

StateResult<StateSummary> inspect_state(const StateOptions& options, const std::stop_token& stop) {
  try {
    const auto db = open_immutable(options);
    const std::stop_callback interrupt(stop, [&db] { sqlite3_interrupt(db->getHandle()); });
    throw_if_stopped(stop);
    require_schema(*db);
    if (const std::string check_result = db->execAndGet("PRAGMA quick_check(1)").getString();
        check_result != "ok") {
      throw_damaged(check_result);
    }
    StateRowTable rows(*db);
    const StateRow row = rows.load();
    const StateHash hash{.version = kStateHashVersion, .value = hash_of(row) + sum_row_hashes(*db, stop)};
    if (has_hash_columns(*db)) {
      const StoredHash stored = rows.load_hash();
      if (stored.position == row.applied && stored.hash.version == hash.version && stored.hash != hash) {
        throw_damaged("the rows do not match the stored state hash");
      }
    }
    return StateSummary{.cluster_id = row.cluster_id, .applied = row.applied, .hash = hash};
  } catch (const SQLite::Exception& exception) {
    return std::unexpected(to_failure(exception).error);
  } catch (const StateException& exception) {
    return std::unexpected(exception.error);
  }
}

StateResult<void> visit_blobs(const StateOptions& options,
                              const std::function<bool(const base::ReferencedBlob&)>& visit) {
  try {
    const auto db = open_immutable(options);
    const StateFormat format = StateRowTable(*db).load_format();
    FileTable files(*db, format);
    for (unsigned bucket = 0; bucket < base::kBucketCount; ++bucket) {
      for (const base::ReferencedBlob& blob : files.blobs_in_bucket(bucket)) {
        if (blob.is_stored && !visit(blob)) {
          return {};
        }
      }
    }
    return {};
  } catch (const SQLite::Exception& exception) {
    return std::unexpected(to_failure(exception).error);
  } catch (const StateException& exception) {
    return std::unexpected(exception.error);
  }
}

}  // namespace parley::chat
