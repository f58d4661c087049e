#include "raft/policy/leader_eligibility.h"

#include <algorithm>

namespace parley::raft {
namespace {

// A leader with a stalled disk normally gives up leadership only if the followers' disks are doing better.
// But if the leader's disk completes no write for this many election timeouts (about five seconds by
// default), the leader gives up leadership in any case. Clients then get an error instead of waiting for
// their deadlines.
constexpr std::uint64_t kMaxBlockedTimeouts = 16;

}  // namespace

void LeaderEligibility::tick(Core& core) {
  ++ticks_;
  comparison_.tick(core, blocked_ticks());
  reevaluate(core);
}

void LeaderEligibility::batch_submitted(std::uint64_t number) { in_flight_.push_back({number, ticks_}); }

void LeaderEligibility::batch_stored(std::uint64_t number) {
  while (!in_flight_.empty() && in_flight_.front().number <= number) {
    in_flight_.pop_front();
    last_stored_tick_ = ticks_;
    comparison_.own_write_completed();
  }
}

std::uint64_t LeaderEligibility::blocked_ticks() const {
  return in_flight_.empty() ? 0 : ticks_ - std::max(in_flight_.front().submitted_tick, last_stored_tick_);
}

std::string_view LeaderEligibility::ineligibility_reason() const { return is_fit() ? "" : trouble(); }

std::string_view LeaderEligibility::trouble() const {
  if (!can_apply_) {
    return "the state cannot be written";
  }
  if (is_disk_stalled_) {
    return "the disk is stalled: a log write is taking too long";
  }
  return "";
}

void LeaderEligibility::reevaluate(Core& core) {
  const auto timeout_ticks = static_cast<std::uint64_t>(core.config().timing.election_timeout_ticks);
  // The disk is stalled if the oldest unfinished batch is older than half an election timeout. An unfinished
  // batch alone is no sign of a stall, because under load some batch is always in flight.
  is_disk_stalled_ = !in_flight_.empty() && ticks_ - in_flight_.front().submitted_tick > timeout_ticks / 2;
  const bool should_yield = core.role() != Role::leader || comparison_.are_others_better() ||
                            blocked_ticks() > kMaxBlockedTimeouts * timeout_ticks;
  is_ineligible_by_disk_ = is_disk_stalled_ && (is_ineligible_by_disk_ || should_yield);
  if (is_fit() != may_campaign_) {
    may_campaign_ = is_fit();
    core.may_campaign(may_campaign_);
  }
}

}  // namespace parley::raft
