// Waits for the callback of one of the node's asynchronous methods. Use this only on a thread that is allowed
// to block.
#pragma once

#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <utility>

namespace parley::node {

// Calls `start` with a callback, and blocks until that callback is called. Returns the callback's argument,
// or nullopt if a stop is requested first. The callback remains safe to call after such a stop.
template <class T, class Start>
[[nodiscard]] std::optional<T> await_callback(const std::stop_token& stop, const Start& start) {
  struct Slot {
    std::mutex mutex;
    std::condition_variable_any filled;
    std::optional<T> value;
  };
  const auto slot = std::make_shared<Slot>();
  start([slot](T value) {
    const std::scoped_lock lock(slot->mutex);
    slot->value = std::move(value);
    slot->filled.notify_one();
  });
  std::unique_lock lock(slot->mutex);
  slot->filled.wait(lock, stop, [&slot] { return slot->value.has_value(); });
  return std::move(slot->value);
}

}  // namespace parley::node
