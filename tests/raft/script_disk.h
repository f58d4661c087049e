// The simulated disk of one node of a ScriptedCluster.
#pragma once

#include <cstddef>
#include <vector>

#include "raft/core.h"

namespace parley::raft::testing {

// A node's simulated log on disk. It holds only the batches whose write has completed.
class ScriptDisk {
 public:
  void store(const StorageBatch& batch);
  void compact(const CompactionPoint& point);
  // Returns the log as recovery would. At most the newest `cached_entries` entries are included, and the core
  // must fetch older entries.
  [[nodiscard]] RecoveredLog recover(std::size_t cached_entries) const;
  [[nodiscard]] std::vector<Entry> read(Index first, std::size_t max_size_bytes) const;
  [[nodiscard]] const std::vector<Entry>& entries() const { return entries_; }

  HardState hard_state;
  CompactionPoint compaction;

 private:
  std::vector<Entry> entries_;
};

}  // namespace parley::raft::testing
