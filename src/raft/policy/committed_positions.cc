#include "raft/policy/committed_positions.h"

#include <algorithm>
#include <utility>

#include "raft/membership.h"

namespace parley::raft {

void CommittedPositions::update(const Core& core) {
  const Member& self = core.config().self;
  std::erase_if(positions_, [&](const auto& position) {
    return position.first != self && !is_member(core.configuration(), position.first);
  });
  if (core.role() != Role::leader) {
    return;
  }
  record_stored(core, self, core.stored_index());
  for (const PeerStatus& peer : core.status().peers) {
    record_stored(core, peer.member, peer.match);
  }
}

void CommittedPositions::record_stored(const Core& leader, const Member& member, Index stored) {
  const Index index = std::min(stored, leader.commit_index());
  // The entry's term is unknown if the leader has compacted the entry. The member then keeps its old record.
  if (const auto term = leader.term_at(index)) {
    merge({.member = member, .term = *term, .index = index});
  }
}

void CommittedPositions::merge(const CommittedPosition& position) {
  if (position.index.is_none()) {
    return;
  }
  CommittedPosition& known = positions_[position.member];
  if (std::pair(known.term, known.index) < std::pair(position.term, position.index)) {
    known = position;
  }
}

bool CommittedPositions::has_lost(const Member& member, Term last_term, Index last_index) const {
  const auto known = positions_.find(member);
  return known != positions_.end() &&
         std::pair(last_term, last_index) < std::pair(known->second.term, known->second.index);
}

std::vector<CommittedPosition> CommittedPositions::all() const {
  std::vector<CommittedPosition> all;
  all.reserve(positions_.size());
  for (const auto& [member, position] : positions_) {
    all.push_back(position);
  }
  return all;
}

}  // namespace parley::raft
