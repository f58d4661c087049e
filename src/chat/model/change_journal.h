// ChangeJournal lists what the latest commits of the state have changed. The StateMachine appends to it. A
// Reader consults it when it begins a read snapshot, to find out which of its cached rows are still valid
// (docs/state-machine.md, "The caches of readers").
//
// The journal is only in memory, and forgets its oldest commits. A Reader that does not find all commits
// between two of its snapshots discards its caches, so a missing commit costs time but not correctness.
//
// Thread-safe.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "chat/model/lanes.h"
#include "chat/model/types.h"

namespace parley::chat {

// A message has entered or left a lane.
struct LaneChange {
  MessageLocation location;
  bool is_added = false;
};

// The differences between the states at the positions `from` and `to`, as far as they concern cached rows.
struct CommitChanges {
  Position from;
  Position to;
  bool invalidates_everything = false;  // If set, the other fields may be incomplete.
  bool has_changed_accounts = false;
  bool has_changed_sessions = false;
  bool has_changed_conversations = false;
  std::vector<LaneChange> lanes;    // In the order in which the changes happened.
  std::vector<MessageId> messages;  // The messages whose own rows have changed. An id may occur repeatedly.

  [[nodiscard]] std::size_t row_count() const { return lanes.size() + messages.size(); }
};

class ChangeJournal {
 public:
  using Commits = std::vector<std::shared_ptr<const CommitChanges>>;

  // A changed row takes at most 32 bytes, so the journal holds about 2 MiB.
  static constexpr std::size_t kMaxRows = 65'536;

  // Call this before SQLite commits, so that no read snapshot is newer than the journal. If `commit` does not
  // start at the position where the journal's last commit ended, as after a rollback, the journal forgets all
  // earlier commits.
  void append(CommitChanges commit);
  // Returns the commits that lead from the state at `from` to the state at `to`, oldest first. Returns
  // nullopt if the journal lacks any of them.
  [[nodiscard]] std::optional<Commits> between(Position from, Position to) const;

 private:
  mutable std::mutex mutex_;
  std::deque<std::shared_ptr<const CommitChanges>> commits_;  // Each one starts where the previous one ends.
  std::size_t weight_ = 0;
};

}  // namespace parley::chat
