#include "cli/demo/voter_tracker.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace parley::demo {

void Votes::came_empty(int node) {
  nodes_[node] = {
      .standing = Standing::joining, .is_newcomer = true, .lists_the_old = members_.votes.contains(node)};
}

std::vector<Votes::Change> Votes::look(const Members& members) {
  // Ignore a list from an older term. A leader that was cut off may still claim to lead for a while.
  if (members.votes.empty() || members.term < members_.term) {
    return {};
  }
  members_ = members;
  std::erase_if(nodes_, [&members](const auto& node) {
    return !node.second.is_newcomer && !members.votes.contains(node.first);
  });
  std::vector<Change> changes;
  std::vector<int> silenced;
  for (const auto& [id, votes] : members.votes) {
    const auto [found, is_first_seen] = nodes_.try_emplace(id);
    Node& node = found->second;
    if (is_first_seen) {
      node.standing = votes ? Standing::voter : Standing::learner;
    } else if (!votes) {
      if (node.standing == Standing::voter) {
        silenced.push_back(id);
      }
      node.standing = Standing::learner;
    } else if (node.standing == Standing::learner ||
               (node.standing == Standing::joining && !node.lists_the_old)) {
      node = {};
      changes.push_back(
          {.text = fmt::format("node {} has caught up: it votes", id), .mark = fmt::format("{} votes", id)});
    }
  }
  if (!silenced.empty()) {
    changes.push_back({.text = fmt::format("node{} {} stayed away: the majority is counted without {}",
                                           silenced.size() == 1 ? "" : "s", fmt::join(silenced, " and "),
                                           silenced.size() == 1 ? "it" : "them"),
                       .mark = {}});
  }
  return changes;
}

Standing Votes::standing(int node) const {
  const auto found = nodes_.find(node);
  return found == nodes_.end() ? Standing::voter : found->second.standing;
}

std::optional<int> Votes::newcomer() const {
  const auto found = std::ranges::find_if(nodes_, [](const auto& node) { return node.second.is_newcomer; });
  return found == nodes_.end() ? std::nullopt : std::optional(found->first);
}

std::vector<int> Votes::voters() const {
  std::vector<int> voters;
  for (const auto& [id, votes] : members_.votes) {
    if (votes) {
      voters.push_back(id);
    }
  }
  return voters;
}

}  // namespace parley::demo
