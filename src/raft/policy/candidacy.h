// The information that nodes report about their own suitability as leader. MembershipPolicy and
// RankedCampaign use it to choose a leader. The caller is responsible for exchanging it between nodes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "raft/types.h"

namespace parley::raft {

// One node's report about itself. A node that has not reported counts as suitable, with priority 0.
struct Candidacy {
  std::uint32_t priority = 0;  // Config::priority. The highest priority should lead.
  // Whether the node's disk and state machine are healthy enough to lead (LeaderEligibility::is_fit()).
  bool is_fit = true;
  // Whether the node is *sound*, which means that it has enough free disk space and an intact state. A leader
  // that is not sound tries to hand over to a sound voter. Empty if the node has not reported this value, or
  // if the caller has discarded the report as outdated. For example, a Parley node discards its peers' values
  // when it becomes the leader.
  std::optional<bool> is_sound{};
  bool operator==(const Candidacy&) const = default;
};
using Candidacies = std::map<NodeId, Candidacy>;

[[nodiscard]] inline std::uint32_t priority_of(const Candidacies& candidacies, NodeId id) {
  const auto candidacy = candidacies.find(id);
  return candidacy == candidacies.end() ? 0 : candidacy->second.priority;
}

[[nodiscard]] inline bool is_fit(const Candidacies& candidacies, NodeId id) {
  const auto candidacy = candidacies.find(id);
  return candidacy == candidacies.end() || candidacy->second.is_fit;
}

// Returns true unless the node has reported that it lacks free disk space or an intact state.
[[nodiscard]] inline bool is_sound(const Candidacies& candidacies, NodeId id) {
  const auto candidacy = candidacies.find(id);
  return candidacy == candidacies.end() || candidacy->second.is_sound.value_or(true);
}

// Returns true only if the node has reported that it has enough free disk space and an intact state.
[[nodiscard]] inline bool has_reported_sound(const Candidacies& candidacies, NodeId id) {
  const auto candidacy = candidacies.find(id);
  return candidacy != candidacies.end() && candidacy->second.is_sound.value_or(false);
}

// Deprecated name from the 0.1 releases (see deprecated.h).
[[nodiscard]] inline bool says_it_is_sound(const Candidacies& candidacies, NodeId id) {
  return has_reported_sound(candidacies, id);
}

}  // namespace parley::raft
