// Checks the invariants of a single Core, an idea taken from LogCabin. The tests, the simulator and the model
// checker run these checks. Call them on the thread that uses the core.
#pragma once

#include <string>
#include <vector>

#include "raft/core.h"

namespace parley::raft {

// Returns a description of each invariant that `core` violates. The result is empty if all invariants hold.
[[nodiscard]] std::vector<std::string> broken_invariants(const Core& core);

// Returns a description of each illegal change between two copies of the same core, such as a decreasing
// term. There must be no restart between `before` and `after`, because a restart may lose unstored changes.
[[nodiscard]] std::vector<std::string> broken_changes(const Core& before, const Core& after);

}  // namespace parley::raft
