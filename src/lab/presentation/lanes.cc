#include "lab/presentation/lanes.h"

#include <algorithm>

namespace parley::lab {

std::size_t lane_of(const Node& node) {
  if (const auto* server = std::get_if<ServerId>(&node)) {
    return server->value();
  }
  return std::get<User>(node) == User::alice ? 0 : kLaneCount - 1;
}

Node node_in_lane(std::size_t lane) {
  if (lane == 0) {
    return User::alice;
  }
  if (lane == kLaneCount - 1) {
    return User::bob;
  }
  return ServerId(static_cast<std::uint32_t>(lane));
}

LaneSides sides_of(const StepOutcome& outcome) {
  std::array<std::array<bool, kLaneCount>, kLaneCount> is_cut{};
  for (const auto& [first, second] : outcome.cut_links) {
    is_cut[lane_of(first)][lane_of(second)] = true;
    is_cut[lane_of(second)][lane_of(first)] = true;
  }
  // Put each node on the same side as the first node to its left that it can reach, or else on a new side.
  // One reachable node is enough to decide the side, because each cut separates a set of nodes from all
  // others, which makes reachability transitive.
  LaneSides sides{};
  std::size_t next_side = 0;
  for (std::size_t lane = 0; lane < kLaneCount; ++lane) {
    std::size_t reachable = 0;
    while (reachable < lane && is_cut[lane][reachable]) {
      ++reachable;
    }
    sides[lane] = reachable < lane ? sides[reachable] : next_side++;
  }
  return sides;
}

std::size_t count_sides(const LaneSides& sides) { return std::ranges::max(sides) + 1; }

}  // namespace parley::lab
