#include "node/core/leader_history.h"

namespace parley::node {
namespace {

constexpr std::size_t kMaxLeaderChanges = 20;

}  // namespace

void LeaderHistory::on_status(const LogStatus& status, std::int64_t wall_unix_ms, SteadyTime now) {
  if (!status.leader) {
    return;
  }
  if (!changes_.empty() && changes_.back().term == status.term.value()) {
    return;
  }
  LeaderChange change{.term = status.term.value(), .leader = status.leader->id, .at_unix_ms = wall_unix_ms};
  if (last_leader_contact_) {
    const auto gap =
        std::chrono::duration_cast<std::chrono::milliseconds>(now - *last_leader_contact_).count();
    change.gap_ms = static_cast<std::uint32_t>(gap);
  }
  last_leader_contact_ = now;
  changes_.push_back(change);
  if (changes_.size() > kMaxLeaderChanges) {
    changes_.erase(changes_.begin());
  }
}

void LeaderHistory::on_leader_contact(raft::Term term, SteadyTime now) {
  if (!changes_.empty() && changes_.back().term == term.value()) {
    last_leader_contact_ = now;
  }
}

}  // namespace parley::node
