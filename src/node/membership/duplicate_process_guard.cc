#include "node/membership/duplicate_process_guard.h"

namespace parley::node {
namespace {

constexpr std::size_t kMaxReplacedProcesses = 64;
// If the guard already tracks this many members when it adds another one, it first drops the members to which
// this node has no link. Each incarnation counts as a separate member.
constexpr std::size_t kMaxGuardedMembers = 64;

}  // namespace

void DuplicateProcessGuard::on_link_up(const PeerIdentity& to) {
  if (to.process_run_id == 0) {
    return;  // The peer runs an older release, which sends no process id.
  }
  if (known_.size() >= kMaxGuardedMembers && !known_.contains(to.member)) {
    std::erase_if(known_, [](const auto& known) { return !known.second.is_linked; });
  }
  MemberProcesses& known = known_[to.member];
  known.is_linked = true;
  if (known.current == to.process_run_id || known.replaced.contains(to.process_run_id)) {
    return;
  }
  if (known.current != 0) {
    if (known.replaced.size() >= kMaxReplacedProcesses) {
      known.replaced.erase(known.replaced.begin());
    }
    known.replaced.insert(known.current);
  }
  known.current = to.process_run_id;
}

void DuplicateProcessGuard::on_link_down(const raft::Member& to) {
  if (const auto known = known_.find(to); known != known_.end()) {
    known->second.is_linked = false;
  }
}

bool DuplicateProcessGuard::is_accepted_process(const PeerIdentity& sender) const {
  const auto known = known_.find(sender.member);
  return sender.process_run_id == 0 || known == known_.end() ||
         known->second.current == sender.process_run_id ||
         (!known->second.is_linked && !known->second.replaced.contains(sender.process_run_id));
}

}  // namespace parley::node
