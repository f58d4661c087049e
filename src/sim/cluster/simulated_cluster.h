// SimulatedCluster owns the parts of one simulation: the scheduler, the network, the nodes, the clients and
// the checkers. It injects no faults; the scenarios and the nemesis do that. Not thread-safe.
#pragma once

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
  ShippedPlant plant = ShippedPlant::none;
  raft::FlowConfig flow;
  WriteTime log_write;
  node::LogRetention retention = kShortLog;
  raft::StewardshipLimits stewardship;
  bool has_priorities = false;  // If true, each node's priority equals its id.
};

class ShippedCluster {
 public:
  ShippedCluster(const ClusterOptions& options, Listener listener);

  // Starts the clients, and schedules the nodes to start at slightly different times.
  void start();
  // Sets the status observer of all present nodes and of those added later.
  void observe_status(ShippedNode::StatusObserver observer);
  // Creates a node that will join through the existing nodes. The caller must start it.
  ShippedNode& add_node();
  // Runs events until `is_done` returns true. Returns false if `timeout` passes first, a checker reports a
  // violation, or no events are left.
  bool run_until(const std::function<bool()>& is_done, Duration limit);
  void run_for(Duration time);

  [[nodiscard]] std::vector<ShippedNode*> everybody() const;
  // Returns the running leader with the highest term, or nullptr if no node leads.
  [[nodiscard]] ShippedNode* leader() const;

  // These members are declared in dependency order.
  Rng rng;
  Scheduler scheduler;
  const Story story;
  History history;
  Links links;
  Ledger ledger;
  CoreWatch cores;
  ShippedWorld world;
  std::vector<std::unique_ptr<ShippedNode>> nodes;
  std::unique_ptr<People> people;

 private:
  ShippedNode::StatusObserver status_observer_;
};

}  // namespace parley::sim
