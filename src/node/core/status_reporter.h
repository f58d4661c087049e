// StatusReporter builds the NodeStatus from the core loop's components, and publishes it to the other
// threads. It only reads those components.
//
// Passive. Used only on the core thread.
#pragma once

#include <cstdint>
#include <string>

#include "node/api/chat_node.h"
#include "node/apply/state_comparison.h"
#include "node/core/bootstrap_driver.h"
#include "node/core/core_ports.h"
#include "node/core/leader_history.h"
#include "node/core/local_health.h"
#include "node/core/peer_directory.h"
#include "node/core/removal_tracker.h"
#include "node/log/cluster_clock.h"
#include "node/log/raft_log.h"
#include "node/membership/rollback_detector.h"
#include "node/peer/format_negotiation.h"
#include "node/requests/write_forwarding.h"
#include "node/snapshot/snapshot_manager.h"
#include "node/storage/disk_quota.h"

namespace parley::node {

class StatusReporter {
 public:
  struct Sources {
    const chat::AnnounceNode& own_addresses;
    const RaftLog& log;
    const LogStatus& log_status;  // Refreshed only when the leader, the term or the role changes.
    const LocalHealth& health;
    const ClusterClock& clock;
    const WriteForwarder& writes;
    const BootstrapDriver& bootstrap;
    const PeerDirectory& peers;
    const RollbackDetector& rollback_detector;
    const RemovalTracker& removal;
    const DiskQuota& disk_quota;
    const FormatNegotiation& formats;
    const StateComparison& comparison;
    const LeaderHistory& leader_history;
    const SnapshotManager& snapshots;
  };

  StatusReporter(const Sources& sources, CorePorts& ports, SteadyTime now)
      : sources_(sources), self_(sources.log.core().config().self), ports_(ports), next_publish_(now) {}

  void publish(SteadyTime now);
  // Publishes the status if the last one is older than the regular interval.
  void publish_if_due(SteadyTime now);
  // Publishes the status if the log's configuration has changed since the status was last published.
  void publish_if_configuration_changed(SteadyTime now);

 private:
  [[nodiscard]] NodeStatus make_status(SteadyTime now) const;
  [[nodiscard]] MemberStatus member_status(const raft::Member& member, bool is_voter,
                                           const raft::Status& status, SteadyTime now) const;
  [[nodiscard]] std::string trouble(SteadyTime now) const;

  const Sources sources_;
  const raft::Member self_;
  CorePorts& ports_;
  SteadyTime next_publish_;
  // The time that a node spends waiting for its cluster to be bootstrapped does not count as time without a
  // leader, because no election can begin before then. So a missing leader is reported only from this time
  // on.
  SteadyTime first_leader_due_;
  raft::Configuration published_configuration_;
  std::uint64_t configuration_changes_ = 0;
};

}  // namespace parley::node
