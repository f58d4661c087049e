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

  // Adds this node's report to an outgoing message, if the message is a heartbeat or a response to one.
  void attach(RaftMessage& out, SteadyTime now);
  // Records the report in an incoming message. Raft must have handled the message first, because it may
  // change the leader.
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
