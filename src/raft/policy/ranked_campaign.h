// RankedCampaign speeds up failover. It schedules early campaigns for a follower whose connection to the
// leader has died, so that the follower need not wait for its election timeout (docs/protocol.md, rule 10).
//
// The followers campaign one after another, ranked by priority and id, to avoid a split vote. A follower
// whose attempt fails retries with exponential backoff, because the others may not have noticed yet that the
// leader is gone.
//
// RankedCampaign is optional and passive. The code that owns it must call Core::campaign() when a campaign is
// due. Used only on the core's thread.
#pragma once

#include <cstdint>
#include <optional>
#include <random>

#include "raft/core.h"
#include "raft/policy/candidacy.h"

namespace parley::raft {

class RankedCampaign {
 public:
  // `election_timeout_us` is the core's minimum election timeout. RankedCampaign schedules its last attempt
  // slightly more than one such timeout after begin(). All earlier attempts may fail, because another
  // follower may still be connected to the leader. That follower ignores pre-vote requests until its lease
  // expires, and a lease lasts one election timeout. After the last attempt, only the core's own election
  // timer applies.
  RankedCampaign(std::uint64_t seed, std::int64_t election_timeout_us);

  // Schedules the first attempt. Call this after Core::forget_leader(), when the connection to the leader
  // `lost` has died.
  void begin(const Core& core, const Member& lost, const Candidacies& candidacies, std::int64_t now_us);
  // Postpones the next attempt. Call this when this node has granted a pre-vote to another node, because
  // campaigning now would only split the vote.
  void postpone(std::int64_t now_us);

  // Returns the time at which to call start_attempt_if_due(), or nullopt if no attempt is scheduled.
  [[nodiscard]] std::optional<std::int64_t> due_us() const { return due_us_; }

  // Returns true if the caller should campaign now, and schedules the next attempt. Always returns false
  // before due_us().
  [[nodiscard]] bool start_attempt_if_due(const Core& core, std::int64_t now_us);

  // Deprecated names from the 0.1 releases (see deprecated.h).
  void give_way(std::int64_t now_us) { postpone(now_us); }
  [[nodiscard]] bool take_turn(const Core& core, std::int64_t now_us) {
    return start_attempt_if_due(core, now_us);
  }

 private:
  [[nodiscard]] std::int64_t jitter_us();

  const std::int64_t election_timeout_us_;
  std::minstd_rand random_;
  std::optional<std::int64_t> due_us_;
  std::int64_t last_attempt_at_us_ = 0;
  std::int64_t next_wait_us_ = 0;
  Term term_;  // The core's term at the previous attempt, or at begin().
};

}  // namespace parley::raft
