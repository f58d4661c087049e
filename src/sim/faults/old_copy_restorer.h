// OldCopyRestorer injects the fault that tests rollback detection (docs/protocol.md, rule 14). It copies a
// node's data folder and later restores the outdated copy, as an operator might after a disk failure. If
// possible, it picks the worst moment: while all nodes that have the newer entries are down. Part of the
// Nemesis. Not thread-safe.
#pragma once

#include <memory>
#include <vector>

#include "sim/cluster/simulated_cluster.h"
#include "sim/cluster/simulated_operator.h"
#include "sim/node/simulated_node.h"

namespace parley::sim {

class OldCopies {
 public:
  OldCopies(ShippedCluster& cluster, Operator& the_operator, Rng rng)
      : cluster_(cluster), operator_(the_operator), rng_(rng) {}

  // Copies the node's folder now and schedules the restore, which replaces any earlier plan. Returns false if
  // the node is down, has an empty log, or a quiet period is in progress.
  bool begin(ShippedNode& node);
  // Returns true while the nemesis must not inject other faults. A node saves the durable positions of its
  // peers only after a delay, so a crash in this period could erase the evidence of the rollback.
  [[nodiscard]] bool wants_peace() const { return cluster_.scheduler.now() < peace_until_; }
  // Reports that another fault may crash a node at any time before `until`. No restore begins before then.
  void expect_death(Time until) { death_until_ = std::max(death_until_, until); }
  void stop() { ++round_; }

 private:
  struct Copy {
    ShippedNode* node;
    raft::Member member;
    raft::Index end;
    ShippedNode::Disk disk;
  };
  using Later = std::function<void(const std::shared_ptr<const Copy>&)>;

  void after(Duration wait, const std::shared_ptr<const Copy>& copy, Later next);
  void hold_up_others(const std::shared_ptr<const Copy>& copy);
  void put_back(const std::shared_ptr<const Copy>& copy);
  void put_back_alone(const Copy& copy);
  void replace(const Copy& copy);
  [[nodiscard]] bool is_as_before(const Copy& copy) const;

  ShippedCluster& cluster_;
  Operator& operator_;
  Rng rng_;
  std::vector<ShippedNode*> laggards_;
  Time peace_until_{0};
  Time death_until_{0};
  std::uint64_t round_ = 0;
};

}  // namespace parley::sim
