// Hashes a CoreState, for checkers that remember which states they have visited. Equal states have equal
// hashes. The hash omits many fields, such as the votes that a candidate has received, so use operator== to
// establish equality. Private to src/raft.
#pragma once

#include <cstdint>

#include "raft/internal/core_state.h"

namespace parley::raft {

[[nodiscard]] std::uint64_t hash_of(const CoreState& state);

}  // namespace parley::raft
