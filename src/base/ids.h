// The id types that several layers share.
#pragma once

#include <array>
#include <compare>
#include <cstdint>

#include "base/strong_id.h"

namespace parley::base {

// A node's number, from 1 to kMaxNodeId (node_id_limit.h).
using NodeId = StrongId<struct NodeIdTag, std::uint32_t>;

// A random, non-zero number that is generated when a node's log is created. A node that loses its log gets a
// new incarnation (docs/protocol.md, rule 2).
using Incarnation = StrongId<struct IncarnationTag, std::uint64_t>;

// The index of an entry in the replicated log. The chat also uses it as the id of the message, room or
// account that the entry creates, and as the point from which a watch resumes.
using Position = StrongId<struct PositionTag, std::uint64_t>;

// A cluster's random id, generated when the cluster is bootstrapped, restored or recovered. It is all zeros
// if the node has no cluster yet.
struct ClusterId {
  std::array<std::uint8_t, 16> bytes{};
  auto operator<=>(const ClusterId&) const = default;
  [[nodiscard]] bool is_none() const { return *this == ClusterId{}; }
};

}  // namespace parley::base
