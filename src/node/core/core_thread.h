// CoreThread is the interface to the thread that runs the core loop. In parleyd, this is the network thread
// (see gateway/core_on_event_loop.h). The core loop has no thread of its own there, because almost all of its
// input and output passes through the network thread, and every handoff to another thread would cost a
// wake-up.
//
// start() and stop() must be called from another thread. The other methods are thread-safe.
#pragma once

#include <chrono>
#include <functional>
#include <memory>

#include "node/util/steady_time.h"

namespace parley::node {

class CoreThread {
 public:
  // Runs one loop iteration, and returns the latest time at which the next one must start.
  using Iteration = std::move_only_function<SteadyTime()>;

  virtual ~CoreThread() = default;
  // Starts calling `iteration` repeatedly. The first call happens at once.
  virtual void start(Iteration iteration) = 0;
  // Ensures that an iteration starts after this call. Several calls may result in a single iteration.
  virtual void wake() = 0;
  [[nodiscard]] virtual bool is_current_thread() const = 0;
  // Waits for a running iteration to finish, and starts no further ones.
  virtual void stop() = 0;
};

// Returns a CoreThread that runs only the core loop, for a node that has no network thread.
[[nodiscard]] std::shared_ptr<CoreThread> make_dedicated_core_thread();

}  // namespace parley::node
