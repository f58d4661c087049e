// NodeContext bundles the surroundings of a simulated node: references to the shared scheduler, network,
// checkers and trace, plus the node's settings and its clock. Each node has its own copy. Not thread-safe.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "node/apply/applier.h"
#include "node/peer/peer_message.h"
#include "node/snapshot/log_compactor.h"
#include "node/util/steady_time.h"
#include "raft/config.h"
#include "raft/policy/membership_policy.h"
#include "sim/checkers/consensus_checker.h"
#include "sim/checkers/history_checker.h"
#include "sim/checkers/log_checker.h"
#include "sim/environment/random.h"
#include "sim/environment/scheduler.h"
#include "sim/environment/simulated_network.h"
#include "sim/environment/trace.h"

namespace parley::sim {

// A deliberate bug that the simulator can switch on, so that a test can verify that a checker finds it.
enum class PlantedBug : std::uint8_t {
  none,
  lying_disk,           // The disk reports syncs as successful but makes nothing durable.
  persisted_early,      // A batch is reported as stored while it is still being written.
  stale_read,           // A linearizable read skips its read barrier.
  retry_as_new,         // A client retries a write under a new request id.
  skip_entry,           // A committed entry is not applied.
  deaf_after_restart,   // A restarted node ignores all messages from its peers.
  endless_queue,        // The core ignores its limit on unapplied entries.
  ready_without_files,  // A node reports ready before it has copied the files.
};

// A monotonic clock that can run faster or slower than virtual time. It never jumps.
class DriftingClock {
 public:
  [[nodiscard]] Duration at(Time now) const { return reading_ + (now - since_) * speed_percent_ / 100; }
  void set_speed(Time now, std::int64_t percent) {
    reading_ = at(now);
    since_ = now;
    speed_percent_ = percent;
  }
  // Returns how much virtual time must pass for this clock to advance by `amount`. The result is at least 1
  // µs.
  [[nodiscard]] Duration time_to_advance(Duration amount) const {
    return std::max(Duration(1), amount * 100 / speed_percent_ + Duration(1));
  }

 private:
  Time since_{0};
  Duration reading_{0};
  std::int64_t speed_percent_ = 100;
};

// The range of times that one log write takes, including its sync.
struct WriteLatency {
  Duration shortest{80};
  Duration longest{3'000};
};

// Retains so little log that a node needs a snapshot even after a brief absence.
inline constexpr node::LogRetention kShortLog{.keep_bytes = 16'384, .keep_entries = 16, .max_bytes = 32'768};

struct NodeContext {
  Scheduler& scheduler;
  SimulatedNetwork& network;
  HistoryChecker& history;
  LogChecker& log_checker;
  ConsensusChecker& consensus_checker;
  const Trace& trace;
  std::vector<node::ListedNode> listed;  // The node's --cluster list.
  // The --join addresses. A node that is added to a running cluster has these instead of a --cluster list.
  std::vector<std::string> join{};
  raft::FlowConfig flow;
  WriteLatency log_write;
  node::LogRetention retention = kShortLog;
  raft::MembershipPolicyLimits membership_policy{};
  std::chrono::milliseconds apply_stall_timeout = node::kApplyStallTimeout;
  bool has_priorities = false;  // If true, each node's priority equals its id.
  PlantedBug planted_bug = PlantedBug::none;
  DriftingClock clock;

  [[nodiscard]] node::SteadyTime now() const {
    return node::SteadyTime(std::chrono::hours(1) + clock.at(scheduler.now()));
  }
  // Returns the true wall time. Each node adds its own offset to it.
  [[nodiscard]] std::chrono::milliseconds wall_clock() const {
    return std::chrono::milliseconds(1'700'000'000'000) +
           std::chrono::duration_cast<std::chrono::milliseconds>(scheduler.now());
  }
};

}  // namespace parley::sim
