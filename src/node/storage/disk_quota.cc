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
SpaceLevel level_of_most(std::vector<SpaceLevel> levels) {
  if (levels.empty()) {
    return SpaceLevel::ample;
  }
  const auto middle = levels.begin() + static_cast<std::ptrdiff_t>(levels.size() / 2);
  std::ranges::nth_element(levels, middle);
  return *middle;
}

}  // namespace

// An unreachable peer counts as having no free space, because it cannot store entries either.
SpaceLevel DiskQuota::level_of(const raft::Status& status, const raft::Member& member) const {
  const auto peer = std::ranges::find(status.peers, member, &raft::PeerStatus::member);
  if (peer == status.peers.end()) {
    return own_.level;
  }
  const auto report = peer_levels_.find(member);
  return !peer->recently_active         ? SpaceLevel::exhausted
         : report == peer_levels_.end() ? last_majority_level_
                                        : report->second;
}

SpaceLevel DiskQuota::majority_level(const raft::Core& core) const {
  if (core.role() != raft::Role::leader) {
    return last_majority_level_;
  }
  const bool all_have_space =
      own_.level < SpaceLevel::critical && last_majority_level_ < SpaceLevel::critical &&
      std::ranges::all_of(
          peer_levels_, [](const auto& other) { return other.second < SpaceLevel::critical; });
  if (all_have_space) {
    return SpaceLevel::ample;
  }
  const raft::Status status = core.status();
  const auto levels_of = [&](const std::vector<raft::Member>& voters) {
    std::vector<SpaceLevel> levels;
    for (const raft::Member& voter : voters) {
      levels.push_back(level_of(status, voter));
    }
    return levels;
  };
  return std::max(level_of_most(levels_of(status.configuration.voters)),
                  level_of_most(levels_of(status.configuration.outgoing_voters)));
}

bool DiskQuota::is_full(const raft::Core& core, const raft::Member& member) const {
  if (member == core.config().self) {
    return own_.level >= SpaceLevel::critical;
  }
  const auto report = peer_levels_.find(member);
  return core.role() == raft::Role::leader && report != peer_levels_.end() &&
         report->second >= SpaceLevel::critical;
}

bool DiskQuota::is_full_unconfirmed(const raft::Core& core) const {
  return last_majority_level_ >= SpaceLevel::critical &&
         std::ranges::any_of(core.status().peers, [&](const raft::PeerStatus& peer) {
           return peer.recently_active && !peer_levels_.contains(peer.member);
         });
}

std::string DiskQuota::rejection_message(const raft::Core& core) const {
  if (core.role() != raft::Role::leader || majority_level(core) < SpaceLevel::critical) {
    return "";
  }
  std::vector<std::uint32_t> full;
  for (const raft::Member& voter : core.configuration().voters) {
    if (is_full(core, voter)) {
      full.push_back(voter.id.value());
    }
  }
  constexpr std::string_view kAdvice = "Reading still works, and writes resume when space is freed.";
  if (is_full_unconfirmed(core)) {
    return fmt::format("The disks of most nodes are full. {}", kAdvice);
  }
  if (full.empty()) {
    return "";
  }
  return full.size() == 1 ? fmt::format("The disk of node {} is full. {}", full.front(), kAdvice)
                          : fmt::format("The disks of nodes {} are full. {}", fmt::join(full, ", "), kAdvice);
}

}  // namespace parley::node
