#include "raft/policy/durable_positions.h"

#include <algorithm>

#include "raft/membership.h"

namespace parley::raft {

StoredPlaces::StoredPlaces(const Member& self, const std::vector<StoredPlace>& remembered) : self_(self) {
  hear(remembered);
}

void StoredPlaces::raise(const Member& member, const Place& place) {
  if (place.index.is_none()) return;
  Place& known = places_[member];
  known = std::max(known, place);
}

void StoredPlaces::look(const Core& core) {
  const std::vector<Member> members = all_members(core.configuration());
  std::erase_if(places_, [&](const auto& place) {
    return place.first != self_ && std::ranges::find(members, place.first) == members.end();
  });
  if (core.role() != Role::leader) return;
  raise(self_, {core.term(), core.stored_index()});
  for (const PeerStatus& peer : core.status().peers) raise(peer.member, {core.term(), peer.match});
}

void StoredPlaces::hear(const std::vector<StoredPlace>& known) {
  for (const StoredPlace& place : known) raise(place.member, {place.term, place.index});
}

bool StoredPlaces::has_lost(const Member& member, Term term, Index last) const {
  const auto known = places_.find(member);
  return known != places_.end() && Place{term, last} < known->second;
}

Index StoredPlaces::index_of(const Member& member) const {
  const auto known = places_.find(member);
  return known == places_.end() ? Index() : known->second.index;
}

std::vector<StoredPlace> StoredPlaces::all() const {
  std::vector<StoredPlace> all;
  all.reserve(places_.size());
  for (const auto& [member, place] : places_) {
    all.push_back({.member = member, .term = place.term, .index = place.index});
  }
  return all;
}

}  // namespace parley::raft
