// The limit on the size of a cluster.
#pragma once

#include <cstddef>

namespace parley::base {

// Counts voters and learners together.
inline constexpr std::size_t kMaxClusterNodes = 9;

}  // namespace parley::base
