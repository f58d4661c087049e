// A sleep that another thread can end through a std::stop_token, for the pauses between retries and polls.
#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <stop_token>

namespace parley::base {

// Blocks the calling thread until `length` has passed or a stop is requested. Returns false if a stop has
// been requested. If `length` is zero or negative, the function returns at once.
inline bool sleep_unless_stopped(std::chrono::steady_clock::duration length, const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any().wait_for(lock, stop, length, [] { return false; });
  return !stop.stop_requested();
}

}  // namespace parley::base
