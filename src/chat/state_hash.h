// Private to chat: the hash of the state (rule 13): the sum of the hashes of all rows of the replicated
// tables, kept while statements run. SQLite tells the old and the new values of each row that changes,
// whatever changes it, so that no table has to think of it. Owned by: the StateMachine; the apply thread.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "chat/row_hash.h"
#include "chat/row_walk.h"
#include "chat/sqlite.h"
#include "chat/state_row.h"

struct sqlite3;

namespace parley::chat {

class StateHasher {
 public:
  // `hints` is where the tables leave theirs.
  StateHasher(SQLite::Database& db, RowHints& hints);
  StateHasher(const StateHasher&) = delete;
  StateHasher& operator=(const StateHasher&) = delete;
  ~StateHasher();

  // After opening and after a rollback. Nothing is known where a release without it wrote the rows.
  void begin_with(const StateRow& row, const StoredHash& stored);
  [[nodiscard]] std::optional<StateHash> of(const StateRow& row) const;
  // Counts the rows again, at most so many; what was counted first is known from then on.
  [[nodiscard]] Recount recount(int max_rows);
  // What there is as of `row`; the next count that is complete tells of it.
  void note(const StateRow& row);
  [[nodiscard]] bool wants_recount() const { return !is_known_ || !noted_.empty(); }
  [[nodiscard]] std::vector<CountedState> take_counted() { return std::exchange(counted_, {}); }

 private:
  void on_change(int operation, const char* table);
  // Of the row as it was or will be. No change: it could not be read.
  void count(CountedTable table, bool is_new, std::optional<std::uint64_t> change);

  SQLite::Database& db_;
  RowHints& hints_;
  bool is_known_ = false;
  std::uint64_t sum_ = 0;
  std::optional<RowWalk> walk_;
  struct Noted {
    Position position;
    std::uint64_t value = 0;  // as far off as sum_ is
  };
  std::vector<Noted> noted_;
  std::vector<CountedState> counted_;
};

}  // namespace parley::chat
