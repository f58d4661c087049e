// MaintenanceProposer runs on the leader and proposes the maintenance commands RaiseFormat, Sweep, Tick and
// CompareStates, in that order of priority. Only one is in flight at a time, and MaintenanceThrottle limits
// their rate (docs/protocol.md, rule 9).
//
// Passive. Used only on the core thread.
#pragma once

#include <optional>

#include "node/apply/applier.h"
#include "node/apply/state_comparison.h"
#include "node/core/local_health.h"
#include "node/core/maintenance_throttle.h"
#include "node/log/cluster_clock.h"
#include "node/log/raft_log.h"
#include "node/peer/format_negotiation.h"
#include "node/requests/write_forwarding.h"

namespace parley::node {

class MaintenanceProposer {
 public:
  MaintenanceProposer(const RaftLog& log, const ClusterClock& clock, const ApplyProgress& progress,
                      const LocalHealth& health, const FormatNegotiation& formats, WriteForwarder& writes,
                      StateComparison& comparison)
      : log_(log),
        clock_(clock),
        progress_(progress),
        health_(health),
        formats_(formats),
        writes_(writes),
        comparison_(comparison) {}

  // `has_batched_writes` is true if client writes are waiting for group commit.
  void tick(const LogStatus& status, bool has_batched_writes, SteadyTime now);

 private:
  // Of the maintenance commands that are due, proposes the one with the highest priority, and returns its
  // entry. Returns nullopt if no command is due, or if the log refuses the command.
  [[nodiscard]] std::optional<EntryId> propose_next(SteadyTime now);
  [[nodiscard]] bool can_raise_format() const;
  [[nodiscard]] bool is_tick_due(SteadyTime now) const;

  const RaftLog& log_;
  const ClusterClock& clock_;
  const ApplyProgress& progress_;
  const LocalHealth& health_;
  const FormatNegotiation& formats_;
  WriteForwarder& writes_;
  StateComparison& comparison_;
  std::optional<EntryId> in_flight_;
  MaintenanceThrottle throttle_;
};

}  // namespace parley::node
