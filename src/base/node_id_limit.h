// The limit on node ids, which every command, setting and API call that takes a node id enforces.
#pragma once

#include <cstdint>

namespace parley::base {

inline constexpr std::uint32_t kMaxNodeId = 1'000'000;

}  // namespace parley::base
