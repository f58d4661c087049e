// Names a set of nodes in a message for the operator. The function is pure.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <string>
#include <vector>

namespace parley::health {

// Returns text such as "node 2" or "nodes 1, 2".
[[nodiscard]] inline std::string list_nodes(const std::vector<std::uint32_t>& ids) {
  return fmt::format("node{} {}", ids.size() == 1 ? "" : "s", fmt::join(ids, ", "));
}

}  // namespace parley::health
