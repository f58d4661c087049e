// SimulatedCluster owns the parts that every simulation has: the scheduler, the network, the nodes,
// SimulatedClients, and the history, log and consensus checkers. It injects no faults; the scenarios and the
// nemesis do that. Not thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "sim/cluster/simulated_clients.h"
#include "sim/node/simulated_node.h"

namespace parley::sim {

struct ClusterOptions {
  std::uint64_t seed = 1;
  std::uint32_t nodes = 3;
  PlantedBug planted_bug = PlantedBug::none;
  raft::FlowConfig flow;
  WriteLatency log_write;
  node::LogRetention retention = kShortLog;
  raft::MembershipPolicyLimits membership_policy;
  std::chrono::milliseconds apply_stall_timeout = node::kApplyStallTimeout;
  // If true, each node's priority for becoming the preferred leader equals its id.
  bool has_priorities = false;
};

class SimulatedCluster {
 public:
  SimulatedCluster(const ClusterOptions& options, TraceListener listener);

  // Starts the clients, and schedules the nodes to start at slightly different times.
  void start();
  // Sets the status observer of all present nodes and of those added later.
  void observe_status(SimulatedNode::StatusObserver observer);
  // Creates a node that will join through the existing nodes. The caller must start it.
  SimulatedNode& add_node();
  // Runs events until `is_done` returns true. Returns false if `timeout` passes first, a checker reports a
  // violation, or no events are left.
  bool run_until(const std::function<bool()>& is_done, Duration timeout);
  void run_for(Duration time);

  [[nodiscard]] std::vector<SimulatedNode*> all_nodes() const;
  // Returns the running leader with the highest term, or nullptr if no node leads.
  [[nodiscard]] SimulatedNode* leader() const;

  // Do not reorder these members. Each may refer to those above it, which must be constructed first and
  // destroyed last.
  Rng rng;
  Scheduler scheduler;
  const Trace trace;
  HistoryChecker history;
  SimulatedNetwork network;
  LogChecker log_checker;
  ConsensusChecker consensus_checker;
  NodeContext context;
  std::vector<std::unique_ptr<SimulatedNode>> nodes;
  std::unique_ptr<SimulatedClients> clients;

 private:
  SimulatedNode::StatusObserver status_observer_;
};

}  // namespace parley::sim
