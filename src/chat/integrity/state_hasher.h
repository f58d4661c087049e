// StateHasher maintains the state hash (rule 13), which is the sum, modulo 2^64, of the hashes of all rows in
// the replicated tables. SQLite's preupdate hook reports the old and new values of every row that changes, so
// the code that changes the tables does not have to update the sum.
//
// A rehash computes the sum again from the stored rows, in bounded steps. It detects rows that something
// other than the log has changed. Private to src/chat. Used only on the apply thread.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "chat/integrity/change_recorder.h"
#include "chat/integrity/row_hash_scan.h"
#include "chat/sqlite/sqlite.h"
#include "chat/tables/row_hash.h"
#include "chat/tables/state_row.h"

struct sqlite3;

namespace parley::chat {

class StateHasher {
 public:
  // Installs the preupdate hook of `db`. `recorder` needs to see the changed rows too, but a connection can
  // have only one such hook, so this class passes each change on to `recorder`.
  //
  // The classes in chat/tables can put precomputed hash changes into `hints`, which spares this class from
  // reading the rows.
  StateHasher(SQLite::Database& db, RowHashHints& hints, ChangeRecorder& recorder);
  StateHasher(const StateHasher&) = delete;
  StateHasher& operator=(const StateHasher&) = delete;
  ~StateHasher();

  // Starts over from the hash that was stored with the last commit. Call it after opening the state and after
  // a rollback. The release that made that commit may have computed no state hash, or a hash whose version
  // differs from kStateHashVersion. The state hash is then unknown until a rehash completes.
  void reset(const StateRow& row, const StoredHash& stored);
  // Returns the state hash, or nullopt if it is unknown. This class keeps a *running sum* of the rows'
  // hashes, which it updates at each change. That sum leaves out the single row of the `state` table. The
  // caller therefore passes that row as `row`, and this method adds the row's hash.
  [[nodiscard]] std::optional<StateHash> state_hash(const StateRow& row) const;
  // Continues the rehash, which recomputes the state hash from all rows, for at most `max_rows` rows. If the
  // state hash was unknown, the result of a completed rehash becomes the state hash.
  [[nodiscard]] RehashStatus rehash(int max_rows);
  // Requests a rehash of the state as of `row.applied`. Once the next rehash completes, take_rehash_results()
  // returns two hashes for that position: the hash from the running sum, and the hash that was recomputed
  // from the rows.
  void request_rehash(const StateRow& row);
  [[nodiscard]] bool wants_rehash() const { return !is_known_ || !requests_.empty(); }
  [[nodiscard]] std::vector<RecomputedHash> take_rehash_results() { return std::exchange(results_, {}); }

 private:
  void on_change(int operation, const char* table);
  // Adds `delta` to the running sum. If a rehash is in progress and has already scanned the changed row, also
  // adds `delta` to the sum of that rehash. The row's key shows whether the rehash has scanned the row.
  // The key is taken from the row's new values if `is_new` is true, and otherwise from its old values.
  //
  // `delta` is nullopt if the row could not be read. The state hash then becomes unknown.
  void apply_delta(ReplicatedTable table, bool is_new, std::optional<std::uint64_t> delta);

  SQLite::Database& db_;
  RowHashHints& hints_;
  ChangeRecorder& recorder_;
  bool is_known_ = false;
  std::uint64_t sum_ = 0;  // The running sum over all rows except that of the `state` table.
  std::optional<RowHashScan> scan_;
  struct RehashRequest {
    Position position;
    // The state hash at `position`, as computed from the running sum `sum_`. If `sum_` is wrong, this value
    // is wrong by the same amount. When the rehash completes, rehash() adds (recomputed sum - `sum_`) to this
    // value to get the true hash at `position`.
    std::uint64_t value = 0;
  };
  std::vector<RehashRequest> requests_;
  std::vector<RecomputedHash> results_;
};

}  // namespace parley::chat
