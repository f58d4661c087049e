// wait_until() polls for a condition. A test that cannot be notified of a change uses this function instead
// of writing its own sleep loop. Thread-safe.
#pragma once

#include <chrono>
#include <concepts>
#include <thread>

namespace parley::testing {

// Returns true as soon as `condition()` is true, or false after `timeout`. The default timeout is generous,
// so that a busy machine does not fail a test.
template <std::predicate Condition>
[[nodiscard]] bool wait_until(const Condition& condition,
                              std::chrono::milliseconds timeout = std::chrono::minutes(1),
                              std::chrono::milliseconds poll_interval = std::chrono::milliseconds(10)) {
  const auto end = std::chrono::steady_clock::now() + timeout;
  while (!condition()) {
    if (std::chrono::steady_clock::now() >= end) {
      return false;
    }
    std::this_thread::sleep_for(poll_interval);
  }
  return true;
}

}  // namespace parley::testing
