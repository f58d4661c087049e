// Private to chat: the one row of table `state`: replicated, and not a table. In memory between commits.
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "base/ids.h"
#include "base/uuid7.h"
#include "chat/sqlite.h"
#include "chat/types.h"

namespace parley::chat {

struct StateRow {
  Position applied;
  Stamp stamp;
  base::ClusterId cluster_id;
  std::string seed;
  base::RequestId forgotten;  // the highest request_id ever forgotten
  std::int64_t results = 0;
  std::int64_t events = 0;  // rows of `event`, and the bytes of their details
  std::int64_t events_bytes = 0;
  Position last_dropped_event;
  bool operator==(const StateRow&) const = default;
};

[[nodiscard]] std::uint64_t hash_of(const StateRow& row);

// In the same row, and no part of it: it may be missing on one node alone.
struct StoredHash {
  StateHash hash;
  Position position;  // where it was that
};

// In the place of the hash's version: StateMachine::give_up(). Throws StateFailure if it is there.
inline constexpr std::int64_t kGivenUp = -1;
void require_not_given_up(SQLite::Database& db);

class StateRowTable {
 public:
  explicit StateRowTable(SQLite::Database& db);
  [[nodiscard]] StateRow load();
  [[nodiscard]] StoredHash load_hash();
  [[nodiscard]] StateFormat load_format();
  // No hash: version 0.
  void store(const StateRow& row, const StateHash& hash);

 private:
  Prepared load_;
  Prepared load_hash_;
  Prepared load_format_;
  Prepared store_;
};

}  // namespace parley::chat
