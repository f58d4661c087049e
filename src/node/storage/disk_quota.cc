#include "node/storage/disk_quota.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <vector>

namespace parley::node {
namespace {

// Returns the best level that more than half of `levels` reach.
Space of_most(std::vector<Space> rooms) {
  if (rooms.empty()) {
    return Space::plenty;
  }
  const auto middle = rooms.begin() + static_cast<std::ptrdiff_t>(rooms.size() / 2);
  std::ranges::nth_element(rooms, middle);
  return *middle;
}

}  // namespace

// An unreachable peer counts as having no free space, because it cannot store entries either.
Space SpaceKeeper::of(const raft::Status& status, const raft::Member& member) const {
  const auto peer = std::ranges::find(status.peers, member, &raft::PeerStatus::member);
  if (peer == status.peers.end()) {
    return own_.room;
  }
  const auto heard = others_.find(member);
  return !peer->recently_active ? Space::none : heard == others_.end() ? told_ : heard->second;
}

Space SpaceKeeper::of_majority(const raft::Core& core) const {
  if (core.role() != raft::Role::leader) {
    return told_;
  }
  const bool has_all =
      own_.room < Space::little && told_ < Space::little &&
      std::ranges::all_of(others_, [](const auto& other) { return other.second < Space::little; });
  if (has_all) {
    return Space::plenty;
  }
  const raft::Status status = core.status();
  const auto rooms_of = [&](const std::vector<raft::Member>& voters) {
    std::vector<Space> rooms;
    for (const raft::Member& voter : voters) {
      rooms.push_back(of(status, voter));
    }
    return rooms;
  };
  return std::max(of_most(rooms_of(status.configuration.voters)),
                  of_most(rooms_of(status.configuration.outgoing_voters)));
}

bool SpaceKeeper::is_full(const raft::Core& core, const raft::Member& member) const {
  if (member == core.config().self) {
    return own_.room >= Space::little;
  }
  const auto heard = others_.find(member);
  return core.role() == raft::Role::leader && heard != others_.end() && heard->second >= Space::little;
}

bool SpaceKeeper::is_hearsay(const raft::Core& core) const {
  return told_ >= Space::little &&
         std::ranges::any_of(core.status().peers, [&](const raft::PeerStatus& peer) {
           return peer.recently_active && !others_.contains(peer.member);
         });
}

std::string SpaceKeeper::why_refused(const raft::Core& core) const {
  if (core.role() != raft::Role::leader || of_majority(core) < Space::little) {
    return "";
  }
  std::vector<std::uint32_t> full;
  for (const raft::Member& voter : core.configuration().voters) {
    if (is_full(core, voter)) {
      full.push_back(voter.id.value());
    }
  }
  constexpr std::string_view kWhatNow = "What is there can be read; writes go on once there is room.";
  if (is_hearsay(core)) {
    return fmt::format("The disks of most nodes are full. {}", kWhatNow);
  }
  if (full.empty()) {
    return "";
  }
  return full.size() == 1
             ? fmt::format("The disk of node {} is full. {}", full.front(), kWhatNow)
             : fmt::format("The disks of nodes {} are full. {}", fmt::join(full, ", "), kWhatNow);
}

}  // namespace parley::node
