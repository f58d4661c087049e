// StepDownProcedure decides how a leader that is no longer eligible gives up leadership (docs/protocol.md,
// rules 11 and 16). An *active voter* is another voter that has responded within the election timeout. The
// leader tries to hand over to each active voter in turn, starting with the voter that would make the best
// leader (see IsBetter). If none takes over and none is still catching up, the leader steps down. Private to
// MembershipPolicy. Used only on the core's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "raft/core.h"

namespace parley::raft {

class StepDownProcedure {
 public:
  // Returns true if the first of two active voters would make a better leader than the second.
  using IsBetter = std::function<bool(const PeerStatus&, const PeerStatus&)>;
  // Returns the next action, which is one of these:
  //   - nullopt: wait, because the last handover began less than `timeout_ticks` ago.
  //   - A member: hand over to that member.
  //   - An empty inner optional: step down.
  [[nodiscard]] std::optional<std::optional<Member>> next(const Status& status, std::uint64_t now_ticks,
                                                          std::uint64_t timeout_ticks,
                                                          const IsBetter& is_better);
  // Resets the procedure. Call this when the node is eligible again or is not the leader.
  void end() { tried_.clear(); }

 private:
  // In one *round*, this node tries a handover to each active voter. Returns true if the peer's log has grown
  // since the round began, or if the peer was not an active voter when the round began. Such a peer is worth
  // another attempt at a handover.
  [[nodiscard]] bool has_advanced(const PeerStatus& peer) const;

  std::vector<Member> tried_;
  std::uint64_t last_attempt_tick_ = 0;  // The tick at which the latest handover began.
  std::vector<PeerStatus> peers_at_round_start_;
};

}  // namespace parley::raft
