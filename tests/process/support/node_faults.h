// NodeFaults injects faults into one node: it shifts the wall clock, makes log syncs fail or stall, and
// simulates a power failure. parleyd has no fault switches, so this works through a preloaded library
// (fault_preload.cc).
//
// A NodeFaults must outlive its node. Not thread-safe.
#pragma once

#include <chrono>
#include <filesystem>
#include <string>
#include <vector>

#include "tests/cli/cli_runner.h"
#include "tests/process/support/cluster.h"
#include "tests/process/support/fault_control.h"

namespace parley::testing {

class NodeFaults {
 public:
  NodeFaults();
  ~NodeFaults();
  NodeFaults(const NodeFaults&) = delete;
  NodeFaults& operator=(const NodeFaults&) = delete;

  // Returns the command prefix that starts a program with the fault library preloaded.
  [[nodiscard]] std::vector<std::string> wrapper() const;

  // Shifts the node's wall clock by `offset`. If the node is running, its clock jumps.
  void set_wall_offset(std::chrono::milliseconds offset) { page_->wall_offset_ms = offset.count(); }
  // Sets how syncs of the log's files behave. Syncs of the state's files are not affected.
  void set_log_sync(LogSync sync) {
    page_->is_stalled = 0;
    page_->log_sync = sync;
  }
  // Returns whether a log sync has blocked since the last call of set_log_sync().
  [[nodiscard]] bool is_stalled() const { return page_->is_stalled != 0; }

  // Simulates a power failure by reverting every page of the log that was written but not synced. Call this
  // after killing the node. Creating and renaming files is not reverted. Returns the number of reverted
  // pages.
  [[nodiscard]] int lose_power(const std::filesystem::path& data_folder);

 private:
  TempFolder folder_;
  FaultControl* page_ = nullptr;
};

// Returns `options` with a wrapper that applies `faults[id - 1]` to the node with that id.
[[nodiscard]] ClusterOptions with_faults(ClusterOptions options, std::vector<NodeFaults>& faults);

}  // namespace parley::testing
