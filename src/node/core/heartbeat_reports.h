// HeartbeatReports writes and reads the values that nodes attach to Raft's heartbeats. In a response, a
// follower reports its wall clock, its free space and whether it is eligible to lead. In a request, the
// leader reports the cluster's wall time and the space level of the majority.
//
// Passive. Used only on the core thread.
#pragma once

#include "node/core/core_ports.h"
#include "node/core/local_health.h"
#include "node/log/cluster_clock.h"
#include "node/log/raft_log.h"
#include "node/membership/membership_manager.h"
#include "node/storage/disk_quota.h"

namespace parley::node {

class HeartbeatReports {
 public:
  HeartbeatReports(const RaftLog& log, const LocalHealth& health, ClusterClock& clock, DiskQuota& disk_quota,
                   MembershipManager& membership, CorePorts& ports)
      : log_(log),
        health_(health),
        clock_(clock),
        disk_quota_(disk_quota),
        membership_(membership),
        ports_(ports) {}

  // If `out` is a heartbeat or a response to one, adds this node's report to it, such as the wall time and
  // the space level.
  void attach(RaftMessage& out, SteadyTime now);
  // Records the values that the sender has attached to `message`, such as its wall time. The wall time in a
  // request is recorded only if this node knows the sender as the leader. This node learns of a new leader
  // only when Raft handles a message from that leader. Raft must therefore have handled `message` first.
  void on_message(const raft::Member& from, const RaftMessage& message, SteadyTime now);

 private:
  const RaftLog& log_;
  const LocalHealth& health_;
  ClusterClock& clock_;
  DiskQuota& disk_quota_;
  MembershipManager& membership_;
  CorePorts& ports_;
};

}  // namespace parley::node
