#include "chat/integrity/state_inspection.h"

#include <sqlite3.h>

#include <future>
#include <memory>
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
    throw StateException{{.what = "the check of the state was interrupted"}};
  }
}

std::unique_ptr<SQLite::Database> open_for_one_pass(const StateOptions& options) {
  auto db = open_immutable(options);
  // Scanning the whole file touches most pages only once, so SQLite needs no large page cache. A small page
  // cache fits into the CPU caches, which makes the scan a third faster.
  db->exec("PRAGMA cache_size = -256");
  return db;
}

void check_structure(SQLite::Database& db) {
  if (const std::string result = db.execAndGet("PRAGMA quick_check(1)").getString(); result != "ok") {
    throw_damaged(result);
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

// Checks the structure, and returns the sum of the row hashes.
std::uint64_t check_and_sum_rows(SQLite::Database& db, const std::stop_token& stop) {
  check_structure(db);
  return sum_row_hashes(db, stop);
}

// Like check_and_sum_rows(), but hashes the rows on a second thread and connection, if a thread can be
// started.
std::uint64_t check_and_sum_rows_in_parallel(SQLite::Database& db, const StateOptions& options,
                                             const std::stop_token& stop) {
  std::stop_source stop_hashing;
  const std::stop_callback forward_stop(stop, [&] { stop_hashing.request_stop(); });
  auto sum = std::async(std::launch::async | std::launch::deferred, [&] {
    return sum_row_hashes(*open_for_one_pass(options), stop_hashing.get_token());
  });
  try {
    check_structure(db);
  } catch (...) {
    stop_hashing.request_stop();  // The scan of a damaged table might never end.
    throw;
  }
  return sum.get();
}

}  // namespace

StateResult<StateSummary> inspect_state(const StateOptions& options, const std::stop_token& stop,
                                        InspectionThreads threads) {
  try {
    const auto db = open_for_one_pass(options);
    const std::stop_callback interrupt(stop, [&db] { sqlite3_interrupt(db->getHandle()); });
    throw_if_stopped(stop);
    require_schema(*db);
    const std::uint64_t row_sum = threads == InspectionThreads::two
                                      ? check_and_sum_rows_in_parallel(*db, options, stop)
                                      : check_and_sum_rows(*db, stop);
    StateRowTable rows(*db);
    const StateRow row = rows.load();
    const StateHash hash{.version = kStateHashVersion, .value = hash_of(row) + row_sum};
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
