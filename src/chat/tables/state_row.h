// The single row of table `state`. It holds the replicated values that belong to no other table, such as the
// applied position. The state machine updates a copy in memory, and writes that copy with each commit.
// Private to chat, and used only on the thread that owns the Store.
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "base/ids.h"
#include "base/request_id.h"
#include "chat/model/types.h"
#include "chat/sqlite/sqlite.h"

namespace parley::chat {

struct StateRow {
  Position applied;
  Timestamp timestamp;
  base::ClusterId cluster_id;
  // The random bytes from which the TokenKey is derived. That key protects session tokens, page tokens and
  // download tickets.
  std::string seed;
  base::RequestId highest_forgotten_id;  // The highest request id whose stored result was deleted.
  std::int64_t result_count = 0;         // The number of rows in table `result`.
  std::int64_t event_count = 0;          // The number of rows in table `event`.
  std::int64_t events_bytes = 0;         // The total size of those events' details.
  Position last_dropped_event;
  bool operator==(const StateRow&) const = default;
};

[[nodiscard]] std::uint64_t hash_of(const StateRow& row);

// The state hash as it is saved in table `state`. It is not part of StateRow because it is not replicated.
// One node may have a valid hash while another has none, for example because the other node has run an older
// release that does not update the hash.
struct StoredHash {
  StateHash hash;
  Position position;  // The applied position at which the state had this hash.
};

// StateMachine::mark_diverged() stores this value in place of the hash version.
inline constexpr std::int64_t kDivergedHashVersion = -1;
// Throws StateException if the file is marked as diverged.
void require_not_diverged(SQLite::Database& db);

class StateRowTable {
 public:
  explicit StateRowTable(SQLite::Database& db);
  [[nodiscard]] StateRow load();
  [[nodiscard]] StoredHash load_hash();
  [[nodiscard]] StateFormat load_format();
  // If the hash is unknown, pass a `hash` with version 0.
  void store(const StateRow& row, const StateHash& hash);

 private:
  PreparedStatement load_;
  PreparedStatement load_hash_;
  PreparedStatement load_format_;
  PreparedStatement store_;
};

}  // namespace parley::chat
