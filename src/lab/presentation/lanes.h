// A lane is the vertical line of one node in a space-time diagram. Alice's lane is on the left, followed by
// the servers' lanes and then Bob's.
#pragma once

#include <array>
#include <cstddef>

#include "lab/simulation/run_record.h"
#include "lab/simulation/schedule.h"

namespace parley::lab {

inline constexpr std::size_t kLaneCount = kSimulatedServers + 2;

[[nodiscard]] std::size_t lane_of(const Node& node);
[[nodiscard]] Node node_in_lane(std::size_t lane);

// Records which side of a network partition each node is on. The index is the node's lane in the diagram, and
// the value is the number of its side. Nodes on the same side can communicate. The sides are numbered from 0,
// from left to right.
using LaneSides = std::array<std::size_t, kLaneCount>;

[[nodiscard]] LaneSides sides_of(const StepOutcome& outcome);
// Returns the number of sides into which the network is partitioned, which is 1 if it is not partitioned.
[[nodiscard]] std::size_t count_sides(const LaneSides& sides);

}  // namespace parley::lab
