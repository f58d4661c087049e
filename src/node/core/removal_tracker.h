// RemovalTracker handles the two ways in which this node's membership can end. Either the node is removed
// from the cluster, or its log was rolled back and it must wipe its data and rejoin (docs/protocol.md, rule
// 14). In both cases this class asks CorePorts to write a marker file for the next start, and sets a flag.
// The flag appears in the node's status, and the process then exits.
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

  // Checks whether a committed configuration in this node's own log has removed the node. A node that was
  // offline during its removal never receives that entry, and gets a RemovalMessage instead. Returns true if
  // is_removed() has just become true.
  [[nodiscard]] bool check_own_log();
  // Handles a peer's message about a removal or a rolled-back log. `has_cluster` is true if this node has the
  // cluster's bootstrap entry. Returns true if is_removed() or must_wipe_and_rejoin() has just become true.
  [[nodiscard]] bool on_message(const raft::Member& from, const RemovalMessage& message, bool has_cluster,
                                SteadyTime now);
  // If this node's log was rolled back, periodically reports that to the connected peers. Only the leader
  // replies.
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
  bool is_member_ = false;  // Whether this node is in the newest configuration that it knows to be committed.
  bool is_removed_ = false;
  bool must_wipe_and_rejoin_ = false;
  SteadyTime next_rollback_report_;
};

}  // namespace parley::node
