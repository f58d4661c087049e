#include "raft/policy/leader_eligibility.h"

#include <algorithm>

namespace parley::raft {
namespace {

// A leader whose disk completes nothing for this many election timeouts (about five seconds by default)
// resigns even if no other disk is better, so that clients get an error instead of waiting for their
// deadlines.
constexpr std::uint64_t kMaxBlockedTimeouts = 16;

}  // namespace

void Fitness::tick(Core& core) {
  ++ticks_;
  comparison_.tick(core, blocked_ticks());
  look(core);
}

void Fitness::batch_leaves(std::uint64_t number) { on_the_way_.push_back({number, ticks_}); }

void Fitness::batch_stored(std::uint64_t number) {
  while (!on_the_way_.empty() && on_the_way_.front().number <= number) {
    on_the_way_.pop_front();
    last_stored_tick_ = ticks_;
    comparison_.own_write_completed();
  }
}

std::uint64_t Fitness::blocked_ticks() const {
  return on_the_way_.empty() ? 0 : ticks_ - std::max(on_the_way_.front().since_tick, last_stored_tick_);
}

std::string_view Fitness::why_not() const { return is_fit() ? "" : trouble(); }

std::string_view Fitness::trouble() const {
  if (!can_apply_) {
    return "the state cannot be written";
  }
  if (is_disk_stalled_) {
    return "the disk is stalled: a write of the log has not come back";
  }
  return "";
}

void Fitness::look(Core& core) {
  const auto timeout_ticks = static_cast<std::uint64_t>(core.config().timing.election_timeout_ticks);
  // Only the age of the oldest batch matters, because under load some batch is always in flight.
  is_disk_stalled_ = !on_the_way_.empty() && ticks_ - on_the_way_.front().since_tick > timeout_ticks / 2;
  const bool should_yield = core.role() != Role::leader || comparison_.are_others_better() ||
                            blocked_ticks() > kMaxBlockedTimeouts * timeout_ticks;
  is_unfit_by_disk_ = is_disk_stalled_ && (is_unfit_by_disk_ || should_yield);
  if (is_fit() != may_campaign_) {
    may_campaign_ = is_fit();
    core.may_campaign(may_campaign_);
  }
}

}  // namespace parley::raft
