// LogCompactor decides how far the log is compacted. An entry may be deleted once its effects are synced to
// the state file (rule 7). However, a node that was briefly offline catches up best from the log, so the
// newest entries are kept, and more of them while a member is catching up.
//
// Passive. Used only on the core thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>

#include "node/api/disk_space_level.h"
#include "node/snapshot/snapshot_sender.h"
#include "node/util/purge_timer.h"
#include "raft/core.h"

namespace parley::node {

// The log normally keeps its newest `keep_bytes`, but no more than `keep_entries` entries.
struct LogRetention {
  std::uint64_t keep_bytes = 160ULL * 1024 * 1024;
  std::uint64_t keep_entries = 1'000'000;
  // The log may grow to this size while a reachable member lags. While this node sends a snapshot, the limit
  // is raised by the snapshot's size.
  std::uint64_t max_bytes = 384ULL * 1024 * 1024;
  // The time between purge rounds. An entry *expires* in the second purge round after it was written. An
  // expired entry is due for compaction, even if the log is smaller than the limits above.
  std::chrono::milliseconds purge_interval = kPurgeInterval;
};

// Returns the CompactionPoint for compacting the log up to and including the entry at `index`. The result's
// `state_file` is left empty. Returns nullopt if the log does not know that entry.
[[nodiscard]] std::optional<raft::CompactionPoint> compaction_point_at(
    const raft::Core& core, raft::Index index, const raft::BootstrapRecord& bootstrap);

class LogCompactor {
 public:
  // Returns the highest index up to which the log can be compacted while keeping its newest `size_bytes`.
  using CompactionLimit = std::function<raft::Index(std::uint64_t size_bytes)>;

  explicit LogCompactor(LogRetention retention) : configured_(retention), retention_(retention) {}

  // Sets the free space level of this node's disks. The log keeps less when space is low.
  void set_space_level(SpaceLevel level);

  // Makes the entries up to `index` due for compaction, unless a reachable member still needs them.
  void expire_up_to(raft::Index index) { expired_ = index; }
  // Allows compaction of the entries that have expired so far, even if a member still needs them.
  void end_grace_period() { overdue_ = expired_; }

  // Returns the index up to which the log should be compacted now, or nullopt if too little would be gained.
  // `synced` is the last position that is synced to the state file. `snapshot` is set while this node sends a
  // snapshot. The entries after that snapshot should be kept, because its receiver needs them next.
  [[nodiscard]] std::optional<raft::Index> choose_compaction_index(
      const raft::Core& core, raft::Index synced, const std::optional<SnapshotSender::LogHold>& snapshot,
      const CompactionLimit& limit_keeping) const;

 private:
  const LogRetention configured_;
  LogRetention retention_;
  raft::Index expired_;
  raft::Index overdue_;
};

}  // namespace parley::node
