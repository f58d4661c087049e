// SimulatedOperator performs admin operations on a simulated cluster: it adds, removes and replaces nodes,
// and transfers leadership. It also determines which disks can be wiped without destroying more data than
// Raft tolerates. Not thread-safe.
#pragma once

#include <set>
#include <vector>

#include "node/files/blob_membership.h"
#include "sim/cluster/file_checker.h"
#include "sim/cluster/simulated_cluster.h"

namespace parley::sim {

class Operator {
 public:
  // `files` is null in a run without uploads.
  Operator(ShippedCluster& cluster, Rng rng, FileChecker* files = nullptr)
      : cluster_(cluster), rng_(rng), files_(files) {}

  // Each of these returns false if the operation cannot be requested right now.
  bool add_node();
  bool remove_node();
  bool transfer_leadership();
  // Asks the cluster to compare the states of all nodes, and reports a violation if they differ.
  void verify_states();
  // Crashes the node and wipes its disk, or returns false if may_wipe() forbids that. In half of the cases,
  // it later asks the leader to replace the member. The caller must restart the node.
  bool replace_disk(ShippedNode& node);

  // Returns true if the node's disk can be wiped safely: the other nodes form a majority that has all
  // committed entries, no other voter's disk is lost, no admin operation is pending, and files_allow_wipe().
  [[nodiscard]] bool may_lose(const ShippedNode& node) const;
  // Returns true if the operator's manual allows giving up a disk now, as far as uploaded files are
  // concerned.
  [[nodiscard]] bool may_lose_files() const {
    return files_ == nullptr || files_->are_all_members_in_order();
  }
  // Returns a random set of nodes that is just large enough to make progress.
  [[nodiscard]] std::vector<ShippedNode*> draw_majority();
  // Returns all nodes except those whose removal was requested.
  [[nodiscard]] std::vector<ShippedNode*> members() const;
  // Returns true if all members() are voters, no voter's disk is lost and no membership change is in
  // progress. Nodes whose removal was requested may still be voters.
  [[nodiscard]] bool has_what_it_wants() const;
  [[nodiscard]] std::vector<ShippedNode*> voters() const;

 private:
  void order(const node::ClusterOrder& order);
  // Submits the operation unless the leader finds that files could be lost, as
  // service/handlers/admin_operation_handlers.cc does.
  void order_departure(const node::ClusterOrder& order, base::NodeId leaving, node::Departure departure);
  // Returns true if a member other than `other_than` still counts as a voter although its log is lost.
  [[nodiscard]] bool misses_disk(base::NodeId other_than) const;

  ShippedCluster& cluster_;
  Rng rng_;
  FileChecker* const files_;
  std::set<base::NodeId> to_leave_;
  Time orders_open_until_{0};
};

}  // namespace parley::sim
