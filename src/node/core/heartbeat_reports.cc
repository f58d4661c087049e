#include "node/core/heartbeat_reports.h"

#include <variant>

#include "raft/membership.h"

namespace parley::node {

void HeartbeatReports::attach(RaftMessage& out, SteadyTime now) {
  if (std::holds_alternative<raft::HeartbeatResponse>(out.message.body)) {
    out.wall_unix_ms = ports_.wall_unix_ms();
    out.is_ineligible = !log_.ineligibility_reason().empty() || health_.apply.needs_snapshot;
    out.space_level = disk_quota_.own_level();
  } else if (std::holds_alternative<raft::HeartbeatRequest>(out.message.body)) {
    out.wall_unix_ms = clock_.wall_unix_ms(now, true);
    out.space_level = disk_quota_.majority_level(log_.core());
  }
}

void HeartbeatReports::on_message(const raft::Member& from, const RaftMessage& message, SteadyTime now) {
  if (std::holds_alternative<raft::HeartbeatResponse>(message.message.body)) {
    disk_quota_.on_peer_report(from, message.space_level);
    membership_.set_has_space_and_intact_state(
        from.id, message.space_level < SpaceLevel::critical && !message.is_ineligible);
    membership_.set_eligible(from.id, !message.is_ineligible);
    if (message.wall_unix_ms != 0 && raft::is_voter(log_.core().configuration(), from)) {
      clock_.record_voter_wall_time(from.id, message.wall_unix_ms, now);
    }
    return;
  }
  if (std::holds_alternative<raft::HeartbeatRequest>(message.message.body)) {
    disk_quota_.set_majority_level(message.space_level);
  }
  if (message.wall_unix_ms != 0 && log_.core().leader() == from) {
    clock_.record_leader_wall_time(message.wall_unix_ms, now);
  }
}

}  // namespace parley::node
