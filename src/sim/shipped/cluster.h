// ShippedCluster: nodes that ship, what is between them, and people who write and read: everything that runs
// in virtual time, and what watches it. Owned by: a run. One thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "sim/shipped/node.h"
#include "sim/shipped/people.h"

namespace parley::sim {

struct ClusterOptions {
  std::uint64_t seed = 1;
  std::uint32_t nodes = 3;
  ShippedPlant plant = ShippedPlant::none;
  raft::FlowConfig flow;
  WriteTime log_write;
  node::LogRetention retention = kShortLog;
  raft::StewardshipLimits stewardship;
  bool has_priorities = false;  // each node its id
};

class ShippedCluster {
 public:
  ShippedCluster(const ClusterOptions& options, Listener listener);

  // Nodes at slightly different times, and the people with them.
  void start();
  // Applies to the present nodes and to those added later.
  void observe_status(ShippedNode::StatusObserver observer);
  // One more, that is to join.
  ShippedNode& add_node();
  // False: not in time, or something is wrong.
  bool run_until(const std::function<bool()>& is_done, Duration limit);
  void run_for(Duration time);

  [[nodiscard]] std::vector<ShippedNode*> everybody() const;
  // Of the newest term, if any.
  [[nodiscard]] ShippedNode* leader() const;

  // In the order in which they depend on each other.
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
