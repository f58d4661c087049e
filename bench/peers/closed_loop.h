// ClosedLoop keeps one operation in flight for each client, and starts the next as soon as that one ends. A
// failed operation is retried, and its latency counts from the first attempt. Not thread-safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

#include "peers/target.h"

namespace parley::bench {

// The measurements of one call of ClosedLoop::run().
struct RunResult {
  std::chrono::nanoseconds length{0};
  std::vector<std::chrono::nanoseconds> latencies;  // The latency of each acknowledged operation.
  std::size_t failed = 0;                           // The number of failed attempts.
  std::string last_error;

  // Returns the quantile `q` of the latencies, where `q` ranges from 0 to 1. Returns zero if no operation was
  // acknowledged.
  [[nodiscard]] double quantile_ms(double q);
};

class ClosedLoop {
 public:
  ClosedLoop(Target& target, std::size_t clients);

  // Runs the load for `length`. Operations that are in flight at the end carry over to the next call.
  [[nodiscard]] RunResult run(std::chrono::nanoseconds length);

 private:
  Target& target_;
  std::vector<std::chrono::steady_clock::time_point> started_at_;  // When each client's operation started.
};

}  // namespace parley::bench
