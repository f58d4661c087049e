// A budget is the number of rows that a Sweep may still touch (rule 9). Private to chat.
#pragma once

#include <algorithm>
#include <cstddef>

namespace parley::chat {

// Returns the budget that remains after `cost`, but at least 0.
[[nodiscard]] inline std::size_t spend(std::size_t budget, std::size_t cost) {
  return budget - std::min(budget, cost);
}

// Returns how many steps of `cost` rows fit into the budget. The result is at least 1, so that every Sweep
// makes progress.
[[nodiscard]] inline std::size_t affordable_steps(std::size_t budget, std::size_t cost) {
  return std::max<std::size_t>(1, budget / cost);
}

}  // namespace parley::chat
