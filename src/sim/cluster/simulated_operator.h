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

class SimulatedOperator {
 public:
  // `files` is null in a run without uploads.
  SimulatedOperator(SimulatedCluster& cluster, Rng rng, FileChecker* files = nullptr)
      : cluster_(cluster), rng_(rng), files_(files) {}

  // Each of these returns false if the operator decides against the operation. True does not mean that a
  // leader has received or accepted the request.
  bool add_node();
  bool remove_node();
  bool transfer_leadership();
  // Asks the cluster to compare the states of all nodes, and reports a violation if they differ.
  void verify_states();
  // Crashes the node and wipes its disk, or returns false if may_wipe() forbids that. In half of the cases,
  // chosen at random, the method also schedules a request to the leader to replace the member. That request
  // is skipped if another voter's log is lost by then. The caller must restart the node.
  bool replace_disk(SimulatedNode& node);

  // Returns true if the node's disk can be wiped safely: the other nodes form a majority that has all
  // committed entries, no other voter's disk is lost, no admin operation is pending, and files_allow_wipe().
  [[nodiscard]] bool may_wipe(const SimulatedNode& node) const;
  // Returns true if a disk can be wiped now without losing uploaded files. As in the operator's manual, this
  // requires that all members report ready.
  [[nodiscard]] bool files_allow_wipe() const { return files_ == nullptr || files_->are_all_members_ready(); }
  // Draws random nodes until they include a majority of the voters, and returns the drawn nodes.
  [[nodiscard]] std::vector<SimulatedNode*> draw_majority();
  // Returns all nodes except those whose removal was requested.
  [[nodiscard]] std::vector<SimulatedNode*> members() const;
  // Returns true if all members() are voters, no voter's disk is lost and no membership change is in
  // progress. The result can be true although a node whose removal was requested is still a voter, for
  // example because the request was refused.
  [[nodiscard]] bool is_membership_settled() const;
  [[nodiscard]] std::vector<SimulatedNode*> voters() const;

 private:
  void submit(const node::AdminOperation& operation);
  // Submits an operation that takes node `leaving` out of the cluster. In a run with uploads, this method
  // first checks that the files would survive without that node, as
  // service/handlers/admin_operation_handlers.cc does. If files could be lost, the operation is not
  // submitted.
  void submit_departure(const node::AdminOperation& operation, base::NodeId leaving,
                        node::NodeDeparture departure);
  // Returns true if a member other than `other_than` still counts as a voter although its log is lost.
  [[nodiscard]] bool has_lost_voter(base::NodeId other_than) const;

  SimulatedCluster& cluster_;
  Rng rng_;
  FileChecker* const files_;
  std::set<base::NodeId> removal_requested_;
  Time operation_pending_until_{0};
};

}  // namespace parley::sim
