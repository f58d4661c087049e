#include "delivery/attempt_scheduler.h"

#include <algorithm>

namespace parley::delivery {
namespace {

bool is_retry(Responsiveness responsiveness) {
  return responsiveness == Responsiveness::failing || responsiveness == Responsiveness::hanging;
}

}  // namespace

void AttemptScheduler::change_group(const ReceiverGroup& group, const auto& change) {
  GroupState& state = groups_[group];
  FirstCandidates& firsts = first_candidates_[group.responsiveness];
  if (!state.candidates.empty()) {
    firsts.erase(*state.candidates.begin());
  }
  change(state);
  if (!state.candidates.empty()) {
    firsts.emplace(*state.candidates.begin(), state.in_flight);
  } else if (state.in_flight == 0) {
    groups_.erase(group);
  }
}

void AttemptScheduler::add(const Candidate& candidate) {
  change_group(candidate.group, [&](GroupState& state) { state.candidates.insert(candidate.rank); });
}

void AttemptScheduler::remove(const Candidate& candidate) {
  change_group(candidate.group, [&](GroupState& state) { state.candidates.erase(candidate.rank); });
}

void AttemptScheduler::on_attempt_started(const ReceiverGroup& group) {
  ++in_flight_;
  retries_in_flight_ += is_retry(group.responsiveness) ? 1U : 0U;
  change_group(group, [](GroupState& state) { ++state.in_flight; });
}

void AttemptScheduler::on_attempt_ended(const ReceiverGroup& group) {
  --in_flight_;
  retries_in_flight_ -= is_retry(group.responsiveness) ? 1U : 0U;
  change_group(group, [](GroupState& state) { --state.in_flight; });
}

// Returns whether the overall limits allow another attempt for a receiver with this `responsiveness`. An
// eighth of `max_in_flight_` is reserved for responsive receivers. Failing and hanging receivers together may
// use only half of `max_in_flight_`.
bool AttemptScheduler::has_space_for(Responsiveness responsiveness) const {
  const std::size_t reserved = responsiveness == Responsiveness::responsive ? 0 : max_in_flight_ / 8;
  return in_flight_ < max_in_flight_ - reserved &&
         (!is_retry(responsiveness) || retries_in_flight_ < std::max<std::size_t>(max_in_flight_ / 2, 1));
}

// Returns whether a group may start another attempt. Each group has a share of 1/64 of `max_in_flight_`, and
// may exceed it only while more than a quarter of `max_in_flight_` is unused. A group of hanging receivers is
// always limited to its share: a few attempts are enough to notice that their server has recovered, and each
// further attempt would waste the work of encrypting or signing a request, and then time out.
bool AttemptScheduler::has_space_in_group(Responsiveness responsiveness, std::size_t group_in_flight) const {
  const std::size_t share = std::max<std::size_t>(max_in_flight_ / 64, 1);
  return group_in_flight < share ||
         (responsiveness != Responsiveness::hanging && in_flight_ < max_in_flight_ - max_in_flight_ / 4);
}

std::optional<chat::ReceiverId> AttemptScheduler::next() const {
  std::optional<Rank> best;
  for (const auto& [responsiveness, firsts] : first_candidates_) {
    if (!has_space_for(responsiveness)) {
      continue;
    }
    // This search is short. It skips only groups that are using their whole share of attempts, and the limit
    // on attempts in flight allows only a small number of such groups at a time.
    const auto found = std::ranges::find_if(
        firsts, [&](const auto& first) { return has_space_in_group(responsiveness, first.second); });
    if (found != firsts.end() && (!best || found->first < *best)) {
      best = found->first;
    }
  }
  return best ? std::optional(best->receiver) : std::nullopt;
}

}  // namespace parley::delivery
