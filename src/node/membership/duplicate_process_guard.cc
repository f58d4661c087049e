#include "node/membership/duplicate_process_guard.h"

namespace parley::node {
namespace {

constexpr std::size_t kMostBefore = 64;
constexpr std::size_t kMostMembers = 64;  // Each incarnation counts as a separate member.

}  // namespace

void Processes::link_up(const Speaker& to) {
  if (to.process == 0) {
    return;  // The peer runs an older release, which sends no process id.
  }
  if (known_.size() >= kMostMembers && !known_.contains(to.member)) {
    std::erase_if(known_, [](const auto& known) { return !known.second.is_linked; });
  }
  Known& known = known_[to.member];
  known.is_linked = true;
  if (known.newest == to.process || known.before.contains(to.process)) {
    return;
  }
  if (known.newest != 0) {
    if (known.before.size() >= kMostBefore) {
      known.before.erase(known.before.begin());
    }
    known.before.insert(known.newest);
  }
  known.newest = to.process;
}

void Processes::link_down(const raft::Member& to) {
  if (const auto known = known_.find(to); known != known_.end()) {
    known->second.is_linked = false;
  }
}

bool Processes::may_speak(const Speaker& who) const {
  const auto known = known_.find(who.member);
  return who.process == 0 || known == known_.end() || known->second.newest == who.process ||
         (!known->second.is_linked && !known->second.before.contains(who.process));
}

}  // namespace parley::node
