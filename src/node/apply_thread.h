// ApplyThread runs the Applier on its own thread. It takes committed entries, reads and other work from a
// queue, and passes them to the Applier. start() and stop() must be called from the same thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <thread>

#include "base/threads/bounded_queue.h"
#include "node/apply/applier.h"
#include "node/core/apply_work.h"

namespace parley::node {

using ApplyQueue = base::BoundedQueue<ApplyWork>;

// Whether a node shuts down cleanly, or stops as if its process had crashed.
enum class ShutdownMode : std::uint8_t { graceful, killed };

class ApplyThread {
 public:
  ApplyThread(ApplyQueue& queue, Applier& applier) : queue_(queue), applier_(applier) {}

  void start();
  // Closes the queue, finishes the queued work, closes the state, and joins the thread.
  void stop(ShutdownMode mode);

 private:
  void run();
  void dispatch(ApplyWork& work);

  ApplyQueue& queue_;
  // While `thread_` runs, no other thread may use the applier.
  Applier& applier_;
  // stop() must write this before it sets `is_stopping_`, because the thread reads it after seeing that flag.
  ShutdownMode shutdown_mode_ = ShutdownMode::graceful;
  std::atomic<bool> is_stopping_{false};
  std::jthread thread_;
};

}  // namespace parley::node
