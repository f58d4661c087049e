#include "raft/policy/step_down_procedure.h"

#include <algorithm>

namespace parley::raft {
namespace {

// Returns the other voters that have responded within the election timeout.
std::vector<PeerStatus> active_voters(const Status& status) {
  std::vector<PeerStatus> voters = status.peers;
  std::erase_if(voters, [&](const PeerStatus& peer) {
    return !peer.recently_active ||
           std::ranges::find(status.configuration.voters, peer.member) == status.configuration.voters.end();
  });
  return voters;
}

}  // namespace

// Tries to hand over to one active voter after another. Each voter gets `timeout_ticks` to take over, because
// a voter that needs longer may be unhealthy itself. When all active voters have been tried:
//   - If the log of some voter has grown meanwhile (see has_advanced()), all voters are tried again. That
//     voter is catching up, and this node may be the only one with the entries that the voter still lacks.
//   - Otherwise this node steps down and leaves the election to the others.
std::optional<std::optional<Member>> StepDownProcedure::next(const Status& status, std::uint64_t now_ticks,
                                                             std::uint64_t timeout_ticks,
                                                             const IsBetter& is_better) {
  // Wait for exactly `timeout_ticks`, so that the next handover begins in the same tick in which the core
  // abandons the previous one. The core accepts no proposals during a handover. In a pause between two
  // handovers it would accept the waiting proposals, although this node is trying to stop leading.
  if (!tried_.empty() && now_ticks - last_attempt_tick_ < timeout_ticks) {
    return std::nullopt;
  }
  last_attempt_tick_ = now_ticks;
  const std::vector<PeerStatus> voters = active_voters(status);
  std::vector<PeerStatus> untried = voters;
  std::erase_if(untried, [this](const PeerStatus& peer) {
    return std::ranges::find(tried_, peer.member) != tried_.end();
  });
  if (untried.empty()) {
    tried_.clear();
    untried = voters;
    if (std::ranges::none_of(voters, [this](const PeerStatus& peer) { return has_advanced(peer); })) {
      return std::optional<Member>();
    }
  }
  if (tried_.empty()) {
    peers_at_round_start_ = voters;
  }
  const Member best = std::ranges::max_element(untried, [&](const PeerStatus& a, const PeerStatus& b) {
                        return is_better(b, a);
                      })->member;
  tried_.push_back(best);
  return best;
}

bool StepDownProcedure::has_advanced(const PeerStatus& peer) const {
  const auto before = std::ranges::find(peers_at_round_start_, peer.member, &PeerStatus::member);
  return before == peers_at_round_start_.end() || before->match < peer.match;
}

}  // namespace parley::raft
