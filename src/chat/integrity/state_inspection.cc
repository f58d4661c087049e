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

void go_on_unless(const std::stop_token& stop) {
  if (stop.stop_requested()) {
    throw StateFailure{{.what = "not looked at to its end: this process is ending"}};
  }
}

std::uint64_t sum_of_rows(SQLite::Database& db, const std::stop_token& stop) {
  constexpr int kRowsPerStep = 100'000;
  RowWalk walk(db);
  while (!walk.step(kRowsPerStep)) {
    go_on_unless(stop);
  }
  return walk.sum();
}

}  // namespace

StateResult<StateOrigin> inspect_state(const StateOptions& options, const std::stop_token& stop) {
  try {
    const auto db = open_unchanging(options);
    const std::stop_callback interrupt(stop, [&db] { sqlite3_interrupt(db->getHandle()); });
    go_on_unless(stop);
    require_schema(*db);
    if (const std::string found = db->execAndGet("PRAGMA quick_check(1)").getString(); found != "ok") {
      throw_damaged(found);
    }
    StateRowTable rows(*db);
    const StateRow row = rows.load();
    const StateHash hash{.version = kStateHashVersion, .value = hash_of(row) + sum_of_rows(*db, stop)};
    if (has_hash_columns(*db)) {
      const StoredHash stored = rows.load_hash();
      if (stored.position == row.applied && stored.hash.version == hash.version && stored.hash != hash) {
        throw_damaged("its rows are not those that it was stored with");
      }
    }
    return StateOrigin{.cluster_id = row.cluster_id, .applied = row.applied, .hash = hash};
  } catch (const SQLite::Exception& thrown) {
    return std::unexpected(describe(thrown).error);
  } catch (const StateFailure& thrown) {
    return std::unexpected(thrown.error);
  }
}

StateResult<void> visit_blobs(const StateOptions& options,
                              const std::function<bool(const base::NamedBlob&)>& visit) {
  try {
    const auto db = open_unchanging(options);
    const StateFormat format = StateRowTable(*db).load_format();
    FileTable files(*db, format);
    for (unsigned shelf = 0; shelf < base::kShelves; ++shelf) {
      for (const base::NamedBlob& blob : files.blobs_on(shelf)) {
        if (blob.is_stored && !visit(blob)) {
          return {};
        }
      }
    }
    return {};
  } catch (const SQLite::Exception& thrown) {
    return std::unexpected(describe(thrown).error);
  } catch (const StateFailure& thrown) {
    return std::unexpected(thrown.error);
  }
}

}  // namespace parley::chat
