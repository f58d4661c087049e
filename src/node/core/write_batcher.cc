#include "node/core/write_batcher.h"

namespace parley::node {

void WriteBatcher::submit(SteadyTime now) {
  for (BatchedWrite& batched : std::exchange(writes_, {})) {
    if (auto* write = std::get_if<PendingWritePtr>(&batched)) {
      forwarder_.submit(std::move(*write), now);
    } else {
      const auto& [origin, forward] = std::get<ReceivedForward>(batched);
      forwarder_.on_forward(origin, forward, now);
    }
  }
}

void WriteBatcher::stop() {
  for (BatchedWrite& batched : std::exchange(writes_, {})) {
    if (auto* write = std::get_if<PendingWritePtr>(&batched)) {
      fail(**write, base::NodeProblem::shutting_down, "This node is shutting down.");
    }
  }
}

}  // namespace parley::node
