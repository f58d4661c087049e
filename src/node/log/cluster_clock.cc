#include "node/log/cluster_clock.h"

#include <algorithm>
#include <vector>

#include "base/limits.h"

namespace parley::node {
namespace {

// How far a voter's wall clock may be behind the wall time in the log before median_offset_ms() treats that
// clock as wrong. Some tolerance is needed, because voters report their clocks in heartbeat responses. If a
// response is delayed, the time in it is old on arrival, so even a correct clock looks slow.
//
// The tolerance must also be small, because the leader may take its wall time from a slow clock that is
// within the tolerance. A client with a correct clock then appears to be ahead of the leader. A request id
// contains the client's time, and is rejected if that time is more than kMaxRequestIdAhead_ms ahead of the
// leader's wall time. To keep such a client's ids valid, the tolerance is only half of that limit.
constexpr std::int64_t kOffsetTolerance_ms = base::kMaxRequestIdAhead_ms / 2;

std::int64_t steady_ms(SteadyTime now) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(now.time_since_epoch()).count();
}

}  // namespace

void ClusterClock::observe(const chat::Timestamp& timestamp) {
  if (timestamp.cluster_time_ms > last_in_log_.cluster_time_ms) {
    last_in_log_ = timestamp;
  }
}

void ClusterClock::on_became_leader(SteadyTime now) {
  leading_since_ = now;
  cluster_time_at_start_ms_ = last_in_log_.cluster_time_ms;
}

void ClusterClock::record_own_wall_time(std::int64_t unix_ms, SteadyTime now) {
  own_offset_ms_ = unix_ms - steady_ms(now);
}

void ClusterClock::record_voter_wall_time(base::NodeId voter, std::int64_t unix_ms, SteadyTime now) {
  voter_offsets_ms_[voter] = unix_ms - steady_ms(now);
}

void ClusterClock::retain_voters(const raft::Configuration& configuration) {
  std::erase_if(voter_offsets_ms_, [&configuration](const auto& clock) {
    return std::ranges::find(configuration.voters, clock.first, &raft::Member::id) ==
           configuration.voters.end();
  });
  // A leader uses the previous leader's wall time until another voter reports its clock. A sole voter would
  // wait forever for that report, so it switches to its own clock now.
  if (configuration.voters.size() == 1) {
    leader_offset_ms_.reset();
  }
}

void ClusterClock::record_leader_wall_time(std::int64_t unix_ms, SteadyTime now) {
  leader_offset_ms_ = unix_ms - steady_ms(now);
  // This node is not the leader now. Voters report their clocks only to the leader, so any voter offsets date
  // from an earlier term, and would be out of date if this node leads again.
  voter_offsets_ms_.clear();
}

std::optional<std::int64_t> ClusterClock::median_offset_ms(SteadyTime now) const {
  std::vector<std::int64_t> offsets;
  if (own_offset_ms_) {
    offsets.push_back(*own_offset_ms_);
  }
  for (const auto& [voter, offset_ms] : voter_offsets_ms_) {
    offsets.push_back(offset_ms);
  }
  if (offsets.empty()) {
    return std::nullopt;
  }
  std::ranges::sort(offsets);
  const std::int64_t lower = offsets[(offsets.size() - 1) / 2];
  // With an even number of clocks (for example, when one of three nodes is down), there are two middle
  // values, and either may come from a wrong clock. Normally use the lower value. If the lower value is more
  // than kOffsetTolerance_ms behind the last wall time in the log, its clock is probably wrong, so use the
  // upper value.
  //
  // For an example of why the tolerance is needed, suppose that the lower clock is correct and the upper
  // clock is an hour fast. One delayed response makes the correct clock appear slightly behind the log.
  // Without a tolerance, the leader would switch to the fast clock and write its time into the log. The
  // correct clock would then be an hour behind the log, so the leader would never switch back.
  const bool is_behind = steady_ms(now) + lower + kOffsetTolerance_ms < last_in_log_.wall_unix_ms;
  return is_behind ? offsets[offsets.size() / 2] : lower;
}

chat::Timestamp ClusterClock::make_timestamp(SteadyTime now) const {
  return {.cluster_time_ms = cluster_time_ms(now), .wall_unix_ms = wall_unix_ms(now, true)};
}

std::int64_t ClusterClock::cluster_time_ms(SteadyTime now) const {
  const std::int64_t elapsed_ms =
      std::chrono::duration_cast<std::chrono::milliseconds>(now - leading_since_).count();
  return std::max(last_in_log_.cluster_time_ms, cluster_time_at_start_ms_ + elapsed_ms);
}

std::int64_t ClusterClock::wall_unix_ms(SteadyTime now, bool is_leader) const {
  // A new leader keeps using the previous leader's wall time until another voter has reported its clock.
  if (leader_offset_ms_ && (!is_leader || voter_offsets_ms_.empty())) {
    return steady_ms(now) + *leader_offset_ms_;
  }
  return steady_ms(now) + median_offset_ms(now).value_or(0);
}

}  // namespace parley::node
