// OldCopyRestorer injects the fault that tests rollback detection (docs/protocol.md, rule 14). It copies a
// node's data folder and later restores the outdated copy, as an operator might after a disk failure. If
// possible, it creates the worst case, by cutting the power of all nodes that have the newest entries just
// before the restore. Part of the Nemesis. Not thread-safe.
#pragma once

#include <memory>
#include <vector>

#include "sim/cluster/simulated_cluster.h"
#include "sim/cluster/simulated_operator.h"
#include "sim/node/simulated_node.h"

namespace parley::sim {

class OldCopyRestorer {
 public:
  OldCopyRestorer(SimulatedCluster& cluster, SimulatedOperator& cluster_operator, Rng rng)
      : cluster_(cluster), operator_(cluster_operator), rng_(rng) {}

  // Copies the node's folder now, and schedules a restore of that copy. Cancels any restore that is still
  // scheduled. Returns false if the node is down or has an empty log, or while needs_quiet_period() is true.
  bool begin(SimulatedNode& node);
  // Returns true while the nemesis must not inject other faults. Nodes detect the restored copy from the
  // durable positions that they have recorded for their peers. A node saves those positions only after a
  // delay, so a crash in this period could erase that evidence.
  [[nodiscard]] bool needs_quiet_period() const { return cluster_.scheduler.now() < quiet_until_; }
  // Reports that another fault may crash a node at any time before `until`. No restore begins before then.
  void expect_crash(Time until) { crash_possible_until_ = std::max(crash_possible_until_, until); }
  void stop() { ++round_; }

 private:
  struct Copy {
    SimulatedNode* node;
    raft::Member member;
    raft::Index end;
    SimulatedNode::DiskImage disk;
  };
  using Step = std::function<void(const std::shared_ptr<const Copy>&)>;

  void after(Duration wait, const std::shared_ptr<const Copy>& copy, Step next);
  void stall_followers(const std::shared_ptr<const Copy>& copy);
  void restore_during_outage(const std::shared_ptr<const Copy>& copy);
  void restore_without_outage(const Copy& copy);
  void restore(const Copy& copy);
  [[nodiscard]] bool is_same_member_running(const Copy& copy) const;

  SimulatedCluster& cluster_;
  SimulatedOperator& operator_;
  Rng rng_;
  std::vector<SimulatedNode*> stalled_followers_;
  Time quiet_until_{0};
  Time crash_possible_until_{0};
  std::uint64_t round_ = 0;
};

}  // namespace parley::sim
