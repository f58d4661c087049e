// A Task is recurring background work, such as renewing a certificate. Every node whose settings enable a
// task runs it, on a thread of its own, and the task decides for itself whether this node is the one that
// should act.
#pragma once

#include <chrono>
#include <stop_token>

namespace parley::operations {

class Task {
 public:
  virtual ~Task() = default;
  // Does the work that is due now, and returns how long to wait before the next call. It may block, but must
  // return soon after a stop is requested.
  [[nodiscard]] virtual std::chrono::milliseconds run_once(const std::stop_token& stop) = 0;
};

}  // namespace parley::operations
