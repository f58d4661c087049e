#include "raft/policy/ranked_campaign.h"

#include <algorithm>

namespace parley::raft {
namespace {

constexpr std::int64_t kRankStep_us = 5'000;
constexpr std::int64_t kJitter_us = 3'000;

}  // namespace

RankedCampaign::RankedCampaign(std::uint64_t seed, std::int64_t election_timeout_us)
    : election_timeout_us_(election_timeout_us), random_(static_cast<std::minstd_rand::result_type>(seed)) {}

std::int64_t RankedCampaign::jitter_us() {
  return std::uniform_int_distribution<std::int64_t>(0, kJitter_us)(random_);
}

void RankedCampaign::begin(const Core& core, const Member& lost, const Candidacies& candidacies,
                           std::int64_t now_us) {
  // The voters other than the lost leader take turns to campaign, in order of descending priority, and then
  // of ascending id.
  const auto comes_before = [&](NodeId one, NodeId other) {
    const std::uint32_t priority = priority_of(candidacies, one);
    const std::uint32_t other_priority = priority_of(candidacies, other);
    return priority == other_priority ? one < other : priority > other_priority;
  };
  std::int64_t rank = 0;
  std::int64_t remaining_voters = 0;
  const Configuration& configuration = core.configuration();
  for (const auto* voters : {&configuration.voters, &configuration.outgoing_voters}) {
    for (const Member& voter : *voters) {
      if (voter != lost) {
        ++remaining_voters;
        rank += comes_before(voter.id, core.config().self.id) ? 1 : 0;
      }
    }
  }
  due_us_ = now_us + rank * kRankStep_us + jitter_us();
  last_attempt_at_us_ = now_us + election_timeout_us_ + election_timeout_us_ / 10;
  next_wait_us_ = std::max<std::int64_t>(remaining_voters, 1) * kRankStep_us;
  term_ = core.term();
}

// Postpones this node's next campaign attempt, so that the node to which it has just granted a pre-vote can
// finish its election. The attempt moves to a fifth of an election timeout from now, plus jitter, but not
// past the time that is planned for the final attempt (`last_attempt_at_us_`, plus jitter). It never moves to
// an earlier time. The usual gap between two followers' attempts, kRankStep_us, would be too short, because a
// candidate must sync its disk before it requests votes.
void RankedCampaign::postpone(std::int64_t now_us) {
  if (due_us_) {
    due_us_ =
        std::max(*due_us_, std::min(now_us + election_timeout_us_ / 5, last_attempt_at_us_) + jitter_us());
  }
}

bool RankedCampaign::start_attempt_if_due(const Core& core, std::int64_t now_us) {
  if (!due_us_ || now_us < *due_us_) {
    return false;
  }
  if (core.leader()) {
    due_us_.reset();
    return false;
  }
  const bool is_last = now_us >= last_attempt_at_us_;
  if (core.is_disk_behind() && !is_last) {
    // The core does not campaign until its log and vote are stored, so try again shortly.
    due_us_ = now_us + kRankStep_us + jitter_us();
    return false;
  }
  // A new term means that an election is in progress, possibly this node's own. Skip this attempt and wait at
  // least half an election timeout, or until the final attempt if that comes first. That lets a node with a
  // slow disk finish the election, and still resolves a split vote sooner than the core's timer would.
  const bool has_term_changed = core.term() != term_;
  term_ = core.term();
  if (is_last) {
    due_us_.reset();
  } else {
    const std::int64_t wait_us =
        has_term_changed ? std::max(next_wait_us_, election_timeout_us_ / 2) : next_wait_us_;
    due_us_ = std::min(now_us + wait_us, last_attempt_at_us_) + jitter_us();
    next_wait_us_ *= 2;
  }
  return !has_term_changed;
}

}  // namespace parley::raft
