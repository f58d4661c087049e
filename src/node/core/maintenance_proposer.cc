#include "node/core/maintenance_proposer.h"

#include <atomic>
#include <cstdint>

#include "chat/commands/command.h"

namespace parley::node {
namespace {

constexpr std::int64_t kMaxUnloggedClusterTime_ms = std::int64_t{60} * 60 * 1000;

}  // namespace

void MaintenanceProposer::tick(const LogStatus& status, bool has_batched_writes, SteadyTime now) {
  const bool is_done = !in_flight_ || in_flight_->term != status.term ||
                       progress_.applied.load(std::memory_order_acquire) >= in_flight_->position.value();
  if (!status.is_leader || !is_done) {
    return;
  }
  in_flight_.reset();
  const bool is_idle = writes_.is_idle() && !has_batched_writes;
  const bool is_urgent = progress_.has_urgent_sweep_work.load(std::memory_order_relaxed);
  const bool is_allowed =
      throttle_.may_propose(is_idle, now) || (is_urgent && throttle_.may_propose_urgent(now));
  if (!log_.status().can_commit || !health_.can_apply() || !is_allowed) {
    return;
  }
  in_flight_ = propose_next(now);
  if (in_flight_) {
    throttle_.on_proposed(now);
  }
}

std::optional<EntryId> MaintenanceProposer::propose_next(SteadyTime now) {
  if (can_raise_format()) {
    return writes_.propose_maintenance(chat::encode(chat::RaiseFormat{}), now);
  }
  if (progress_.has_sweep_work.load(std::memory_order_relaxed)) {
    return writes_.propose_maintenance(chat::encode(chat::Sweep{}), now);
  }
  if (is_tick_due(now)) {
    return writes_.propose_maintenance(chat::encode(chat::Tick{}), now);
  }
  if (!comparison_.is_due(now)) {
    return std::nullopt;
  }
  const auto entry = writes_.propose_maintenance(chat::encode(chat::CompareStates{}), now);
  if (entry) {
    comparison_.on_proposed(*entry);
  }
  return entry;
}

// Whether the leader should propose RaiseFormat now, to convert the state to the newest state format. The
// leader does so once all members support that format (rule 19). The exception is a state in the first
// format, which has no rooms or files to convert. Such a state stays in the first format until another
// command needs a newer format, and that command then raises the format.
bool MaintenanceProposer::can_raise_format() const {
  const chat::StateFormat format = progress_.format.load(std::memory_order_relaxed);
  return format > chat::StateFormat::v1 && format < chat::kNewestStateFormat &&
         formats_.newest_common_command(log_.core().configuration(), log_.core().config().self, 0) >=
             chat::newest_command_of(chat::kNewestStateFormat);
}

// A Tick writes the current cluster time to the log. It is due in two cases:
// - Something in the state, such as a session, has reached its expiry time.
// - Something will expire later, and much cluster time has passed since the last entry. A new leader
//   continues from the cluster time in the log, so each change of leader loses the time since the last entry.
//   Without this Tick, an idle cluster with occasional elections might never reach the expiry time.
bool MaintenanceProposer::is_tick_due(SteadyTime now) const {
  const std::int64_t next_expiry_ms = progress_.next_expiry_ms.load(std::memory_order_relaxed);
  return next_expiry_ms <= clock_.cluster_time_ms(now) ||
         (next_expiry_ms != INT64_MAX && clock_.unlogged_cluster_time_ms(now) >= kMaxUnloggedClusterTime_ms);
}

}  // namespace parley::node
