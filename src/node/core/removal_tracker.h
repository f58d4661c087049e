// RemovalTracker handles the two ways in which this node's membership can end. Either the node is removed
// from the cluster, or its log was rolled back and it must wipe its data and rejoin (docs/protocol.md,
// rule 14). In both cases the process exits once the status says so.
//
// Passive. Used only on the core thread.
#pragma once

#include "node/core/core_ports.h"
#include "node/core/peer_directory.h"
#include "node/log/raft_log.h"
#include "node/membership/membership_manager.h"
#include "node/membership/rollback_detector.h"

namespace parley::node {

class RemovalTracker {
 public:
  RemovalTracker(RaftLog& log, MembershipManager& membership, const RollbackDetector& rollback_detector,
                 const PeerDirectory& peers, CorePorts& ports)
      : log_(log),
        membership_(membership),
        rollback_detector_(rollback_detector),
        peers_(peers),
        ports_(ports) {}

  // Detects the removal of this node from its own log. A node that was offline gets a RemovalMessage instead.
  // Returns true if is_removed() has just become true.
  [[nodiscard]] bool check_own_log();
  // `has_cluster` is true if this node knows entry 1. Returns true if is_removed() or must_wipe_and_rejoin()
  // has just become true.
  [[nodiscard]] bool on_message(const raft::Member& from, const RemovalMessage& message, bool has_cluster,
                                SteadyTime now);
  // If this node's log was rolled back, periodically reports that to all peers. Only the leader replies.
  void report_log_rollback(SteadyTime now);

  [[nodiscard]] bool is_removed() const { return is_removed_; }
  [[nodiscard]] bool must_wipe_and_rejoin() const { return must_wipe_and_rejoin_; }

 private:
  // Returns false if the removal was already known.
  [[nodiscard]] bool mark_removed();

  RaftLog& log_;
  MembershipManager& membership_;
  const RollbackDetector& rollback_detector_;
  const PeerDirectory& peers_;
  CorePorts& ports_;
  bool is_member_ = false;  // According to the newest configuration that this node knows to be committed.
  bool is_removed_ = false;
  bool must_wipe_and_rejoin_ = false;
  SteadyTime next_rollback_report_;
};

}  // namespace parley::node
