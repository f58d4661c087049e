#include "raft/policy/durable_positions.h"

#include <algorithm>

#include "raft/membership.h"

namespace parley::raft {

DurablePositions::DurablePositions(const Member& self, const std::vector<DurablePosition>& saved)
    : self_(self) {
  merge(saved);
}

void DurablePositions::raise(const Member& member, const TermAndIndex& position) {
  if (position.index.is_none()) {
    return;
  }
  TermAndIndex& known = positions_[member];
  known = std::max(known, position);
}

void DurablePositions::observe(const Core& core) {
  const std::vector<Member> members = all_members(core.configuration());
  std::erase_if(positions_, [&](const auto& position) {
    return position.first != self_ && std::ranges::find(members, position.first) == members.end();
  });
  if (core.role() != Role::leader) {
    return;
  }
  raise(self_, {core.term(), core.stored_index()});
  for (const PeerStatus& peer : core.status().peers) {
    raise(peer.member, {core.term(), peer.match});
  }
}

void DurablePositions::merge(const std::vector<DurablePosition>& known) {
  for (const DurablePosition& position : known) {
    raise(position.member, {position.term, position.index});
  }
}

bool DurablePositions::has_lost(const Member& member, Term term, Index last) const {
  const auto known = positions_.find(member);
  return known != positions_.end() && TermAndIndex{term, last} < known->second;
}

Index DurablePositions::index_of(const Member& member) const {
  const auto known = positions_.find(member);
  return known == positions_.end() ? Index() : known->second.index;
}

std::vector<DurablePosition> DurablePositions::all() const {
  std::vector<DurablePosition> all;
  all.reserve(positions_.size());
  for (const auto& [member, position] : positions_) {
    all.push_back({.member = member, .term = position.term, .index = position.index});
  }
  return all;
}

}  // namespace parley::raft
