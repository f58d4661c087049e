#include "chat/integrity/state_hasher.h"

#include <sqlite3.h>

#include <string_view>
#include <utility>

#include "chat/integrity/column_values.h"

namespace parley::chat {
namespace {

// The limit on pending requests for a rehash. More requests can arrive while a long
// rehash is running, and beyond this limit the oldest one is dropped.
constexpr std::size_t kMaxRehashRequests = 8;

// Gives access to the old or the new values of the row that the preupdate hook is reporting.
class ChangingRow {
 public:
  ChangingRow(sqlite3* db, bool is_new) : db_(db), is_new_(is_new) {}

  // Returns null if the column cannot be read.
  [[nodiscard]] sqlite3_value* column(int at) const {
    sqlite3_value* value = nullptr;
    const int code =
        is_new_ ? sqlite3_preupdate_new(db_, at, &value) : sqlite3_preupdate_old(db_, at, &value);
    return code == SQLITE_OK ? value : nullptr;
  }
  [[nodiscard]] std::optional<std::uint64_t> hash(ReplicatedTable table) const {
    RowHash hash(table);
    const int columns = sqlite3_preupdate_count(db_);
    for (int at = 0; at < columns; ++at) {
      sqlite3_value* const value = column(at);
      if (value == nullptr) {
        return std::nullopt;
      }
      add_column_to_hash(hash, value);
    }
    return hash.value();
  }
  [[nodiscard]] std::optional<RowKey> key(ReplicatedTable table) const {
    RowKey key;
    for (int at = 0; at < key_columns(table); ++at) {
      sqlite3_value* const value = column(at);
      if (value == nullptr) {
        return std::nullopt;
      }
      add_column_to_key(key, value);
    }
    return key;
  }

 private:
  sqlite3* db_;
  bool is_new_;
};

}  // namespace

StateHasher::StateHasher(SQLite::Database& db, RowHashHints& hints, ChangeRecorder& recorder)
    : db_(db), hints_(hints), recorder_(recorder) {
  sqlite3_preupdate_hook(
      db_.getHandle(),
      [](void* self, sqlite3*, int operation, const char*, const char* table, sqlite3_int64, sqlite3_int64) {
        static_cast<StateHasher*>(self)->on_change(operation, table);
      },
      this);
}

StateHasher::~StateHasher() { sqlite3_preupdate_hook(db_.getHandle(), nullptr, nullptr); }

void StateHasher::reset(const StateRow& row, const StoredHash& stored) {
  hints_ = {};
  scan_.reset();
  // When this function is called after the rollback of an SQLite transaction, rehash requests may be pending.
  // They are dropped. Each request comes from a CompareStates entry. If that entry was applied in the
  // rolled-back transaction, applying it again repeats the request. If it was applied in an earlier
  // transaction, this node reports no hash for that entry.
  requests_.clear();
  // The stored hash is valid only if it has this release's version and was stored at the applied position.
  // The positions differ if an older release, which does not update the hash, has applied entries since.
  is_known_ =
      row.applied.is_none() || (stored.hash.version == kStateHashVersion && stored.position == row.applied);
  sum_ = row.applied.is_none() ? 0 : stored.hash.value - hash_of(row);
}

std::optional<StateHash> StateHasher::state_hash(const StateRow& row) const {
  if (!is_known_) {
    return std::nullopt;
  }
  return StateHash{.version = kStateHashVersion, .value = sum_ + hash_of(row)};
}

RehashStatus StateHasher::rehash(int max_rows) {
  if (!scan_) {
    scan_.emplace(db_);
  }
  if (!scan_->step(max_rows)) {
    return RehashStatus::in_progress;
  }
  const std::uint64_t rehashed_sum = scan_->sum();
  scan_.reset();
  // Each request asks for the hash that a scan of all rows would have given at an earlier position. The scan,
  // however, gives the sum of the row hashes only at the current position. Applying an entry changes the
  // incremental sum (`sum_`) and the sum that a scan would give by the same amount, so their difference is
  // the same at every position. The requested hash is therefore the incremental hash at the requested
  // position plus that difference.
  const std::uint64_t difference = rehashed_sum - sum_;
  const bool was_known = std::exchange(is_known_, true);
  for (const RehashRequest& request : std::exchange(requests_, {})) {
    const StateHash rehashed_hash{.version = kStateHashVersion, .value = request.value + difference};
    results_.push_back(
        {.position = request.position,
         .incremental = was_known ? StateHash{rehashed_hash.version, request.value} : rehashed_hash,
         .recomputed = rehashed_hash});
  }
  if (!was_known) {
    sum_ = rehashed_sum;
  }
  return rehashed_sum == sum_ ? RehashStatus::agrees : RehashStatus::differs;
}

void StateHasher::request_rehash(const StateRow& row) {
  if (requests_.size() == kMaxRehashRequests) {
    requests_.erase(requests_.begin());
  }
  requests_.push_back({.position = row.applied, .value = sum_ + hash_of(row)});
}

void StateHasher::on_change(int operation, const char* name) {
  const auto table = scanned_table_named(name);
  if (!table) {
    return;
  }
  const RowHint* const hint = hints_.table == *table && !hints_.rows.empty() ? hints_.rows.data() : nullptr;
  recorder_.record(*table, operation, hint);
  if (hint != nullptr) {
    apply_delta(*table, true, hint->hash_delta);
    hints_.rows = hints_.rows.subspan(1);
    return;
  }
  if (operation != SQLITE_INSERT) {
    const auto old_hash = ChangingRow(db_.getHandle(), false).hash(*table);
    apply_delta(*table, false, old_hash ? std::optional(0 - *old_hash) : std::nullopt);
  }
  if (operation != SQLITE_DELETE) {
    apply_delta(*table, true, ChangingRow(db_.getHandle(), true).hash(*table));
  }
}

void StateHasher::apply_delta(ReplicatedTable table, bool is_new, std::optional<std::uint64_t> delta) {
  bool is_readable = delta.has_value();
  bool was_scanned = scan_ && scan_->has_passed(table);
  if (scan_ && scan_->is_at(table)) {
    const auto key = ChangingRow(db_.getHandle(), is_new).key(table);
    is_readable = is_readable && key;
    was_scanned = key && scan_->has_passed_key(*key);
  }
  if (!is_readable) {
    // The changed row could not be read, so the state hash is now unknown. The SQL statement that is changing
    // the row will most likely fail too. If it succeeds, a new rehash restores the hash.
    is_known_ = false;
    scan_.reset();
    requests_.clear();
    return;
  }
  sum_ += *delta;
  if (was_scanned) {
    scan_->add(*delta);
  }
}

}  // namespace parley::chat
