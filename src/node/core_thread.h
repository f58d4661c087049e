// CoreThread: the thread on which the core loop turns. In parleyd that is the one of the connections
// (gateway/core_on_loop.h): nearly all that the core hears and says passes there, and each change of threads
// would cost a wake-up. Owned by: the replica. begin, end: another thread; the rest: any.
#pragma once

#include <chrono>
#include <functional>
#include <memory>

#include "node/steady_time.h"

namespace parley::node {

class CoreThread {
 public:
  // Says when the next one is due, at the latest.
  using Turn = std::move_only_function<SteadyTime()>;

  virtual ~CoreThread() = default;
  // The first turn comes at once.
  virtual void begin(Turn turn) = 0;
  // A turn will begin after this call; one for many calls.
  virtual void wake() = 0;
  [[nodiscard]] virtual bool is_this_thread() const = 0;
  // No turn is running or will come once it has returned.
  virtual void end() = 0;
};

// One that does nothing else: for a node without sockets.
[[nodiscard]] std::shared_ptr<CoreThread> make_own_core_thread();

}  // namespace parley::node
