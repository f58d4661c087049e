// Operator: orders which nodes are members and which one leads, and knows how much a cluster can lose without
// losing what it has promised. Owned by: the run. One thread.
#pragma once

#include <set>
#include <vector>

#include "node/blob_membership.h"
#include "sim/shipped/cluster.h"
#include "sim/shipped/file_checker.h"

namespace parley::sim {

class Operator {
 public:
  // `files` is null in a run without uploads.
  Operator(ShippedCluster& cluster, Rng rng, FileChecker* files = nullptr)
      : cluster_(cluster), rng_(rng), files_(files) {}

  // Each is false if it cannot be asked for now.
  bool add_node();
  bool remove_node();
  bool transfer_leadership();
  // All nodes compare what they have, which has to be the same.
  void verify_states();
  // Its disk is a new one, and whoever leads is to hear of it.
  bool replace_disk(ShippedNode& node);

  // Its disk: a majority of the others has all that is committed, and no other disk is missed yet.
  [[nodiscard]] bool may_lose(const ShippedNode& node) const;
  // Whether the manual allows giving up a disk now, as far as files are concerned.
  [[nodiscard]] bool may_lose_files() const {
    return files_ == nullptr || files_->are_all_members_in_order();
  }
  // No more than it takes to go on.
  [[nodiscard]] std::vector<ShippedNode*> draw_majority();
  // Who was not told to leave.
  [[nodiscard]] std::vector<ShippedNode*> members() const;
  // Each of them votes, and no change is under way. Whoever was told to leave may still be there.
  [[nodiscard]] bool has_what_it_wants() const;
  [[nodiscard]] std::vector<ShippedNode*> voters() const;

 private:
  void order(const node::ClusterOrder& order);
  // Gives the order unless the leader finds that files could be lost, as service/orders.cc does.
  void order_departure(const node::ClusterOrder& order, base::NodeId leaving, node::Departure departure);
  // A voter's log is gone, and it still counts; other than this one's.
  [[nodiscard]] bool misses_disk(base::NodeId other_than) const;

  ShippedCluster& cluster_;
  Rng rng_;
  FileChecker* const files_;
  std::set<base::NodeId> to_leave_;
  Time orders_open_until_{0};
};

}  // namespace parley::sim
