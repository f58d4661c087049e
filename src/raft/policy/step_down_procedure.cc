#include "raft/policy/step_down_procedure.h"

#include <algorithm>

namespace parley::raft {
namespace {

// Returns the other voters that have responded within the election timeout.
std::vector<PeerStatus> voters_in_touch(const Status& status) {
  std::vector<PeerStatus> voters = status.peers;
  std::erase_if(voters, [&](const PeerStatus& peer) {
    return !peer.recently_active ||
           std::ranges::find(status.configuration.voters, peer.member) == status.configuration.voters.end();
  });
  return voters;
}

}  // namespace

// A target that has not taken over after an election timeout may be unhealthy itself, so the next voter is
// tried. When all have been tried, another round begins if any voter is still catching up, because this node
// may be the only one that has the missing entries. Otherwise this node steps down and leaves the election to
// the others.
std::optional<std::optional<Member>> Abdication::next(const Status& status, std::uint64_t now_ticks,
                                                      std::uint64_t patience_ticks,
                                                      const IsBetter& is_better) {
  // The next handover must begin in the same tick in which the core abandons the previous one. Otherwise the
  // core would accept the waiting proposals in between.
  if (!asked_.empty() && now_ticks - asked_since_ < patience_ticks) return std::nullopt;
  asked_since_ = now_ticks;
  const std::vector<PeerStatus> voters = voters_in_touch(status);
  std::vector<PeerStatus> left = voters;
  std::erase_if(left, [this](const PeerStatus& peer) {
    return std::ranges::find(asked_, peer.member) != asked_.end();
  });
  if (left.empty()) {
    asked_.clear();
    left = voters;
    if (std::ranges::none_of(voters, [this](const PeerStatus& peer) { return has_advanced(peer); })) {
      return std::optional<Member>();
    }
  }
  if (asked_.empty()) at_first_question_ = voters;
  const Member best = std::ranges::max_element(left, [&](const PeerStatus& a, const PeerStatus& b) {
                        return is_better(b, a);
                      })->member;
  asked_.push_back(best);
  return best;
}

bool Abdication::has_advanced(const PeerStatus& peer) const {
  const auto before = std::ranges::find(at_first_question_, peer.member, &PeerStatus::member);
  return before == at_first_question_.end() || before->match < peer.match;
}

}  // namespace parley::raft
