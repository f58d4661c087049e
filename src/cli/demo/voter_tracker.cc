#include "cli/demo/voter_tracker.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace parley::demo {

void VoterTracker::on_started_empty(int node) {
  nodes_[node] = {.membership = Membership::joining,
                  .started_empty = true,
                  .was_listed_before = members_.is_voter.contains(node)};
}

std::vector<VoterTracker::Change> VoterTracker::update(const Members& members) {
  // Ignore a list from an older term. A leader that was cut off may still claim to lead for a while.
  if (members.is_voter.empty() || members.term < members_.term) {
    return {};
  }
  members_ = members;
  std::erase_if(nodes_, [&members](const auto& node) {
    return !node.second.started_empty && !members.is_voter.contains(node.first);
  });
  std::vector<Change> changes;
  std::vector<int> demoted;
  for (const auto& [id, is_voter] : members.is_voter) {
    const auto [found, is_first_seen] = nodes_.try_emplace(id);
    Node& node = found->second;
    if (is_first_seen) {
      node.membership = is_voter ? Membership::voter : Membership::learner;
    } else if (!is_voter) {
      if (node.membership == Membership::voter) {
        demoted.push_back(id);
      }
      node.membership = Membership::learner;
    } else if (node.membership == Membership::learner ||
               (node.membership == Membership::joining && !node.was_listed_before)) {
      node = {};
      changes.push_back(
          {.text = fmt::format("node {} is now a voter", id), .mark = fmt::format("{} votes", id)});
    }
  }
  if (!demoted.empty()) {
    changes.push_back({.text = fmt::format("node{} {} stayed down: the majority is counted without {}",
                                           demoted.size() == 1 ? "" : "s", fmt::join(demoted, " and "),
                                           demoted.size() == 1 ? "it" : "them"),
                       .mark = {}});
  }
  return changes;
}

Membership VoterTracker::membership(int node) const {
  const auto found = nodes_.find(node);
  return found == nodes_.end() ? Membership::voter : found->second.membership;
}

std::optional<int> VoterTracker::joining_node() const {
  const auto found = std::ranges::find_if(nodes_, [](const auto& node) { return node.second.started_empty; });
  return found == nodes_.end() ? std::nullopt : std::optional(found->first);
}

std::vector<int> VoterTracker::voters() const {
  std::vector<int> voters;
  for (const auto& [id, is_voter] : members_.is_voter) {
    if (is_voter) {
      voters.push_back(id);
    }
  }
  return voters;
}

}  // namespace parley::demo
