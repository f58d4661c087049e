#include "node/watch/replay_plan.h"

namespace parley::node {

std::size_t first_in_shared_scan(std::span<const base::Position> cursors, base::Position floor,
                                 std::size_t individual_cost_rows) {
  for (std::size_t i = 0; i < cursors.size(); ++i) {
    if (cursors[i] >= floor ||
        floor.value() - cursors[i].value() <= (cursors.size() - i) * individual_cost_rows) {
      return i;
    }
  }
  return cursors.size();
}

}  // namespace parley::node
