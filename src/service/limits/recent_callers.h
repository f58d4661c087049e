// RecentCallers records the session and time of this node's latest call to read_as_session() or
// write_as_session(). The handler of SendMessages uses this class to check whether another session is active.
// If so, the handler submits its batch of messages in smaller groups, because submitting them all at once
// would delay the other session's calls. The result of the check is only a hint, because the session and the
// time are not updated together. Thread-safe.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstring>

#include "chat/model/types.h"

namespace parley::service {

class RecentCallers {
 public:
  void record(const chat::SessionHash& session) {
    latest_session_.store(prefix_of(session), std::memory_order_relaxed);
    active_until_.store(std::chrono::steady_clock::now() + kActiveFor, std::memory_order_relaxed);
  }

  // Returns true if the latest recorded call is recent and came from a different session than `session`.
  [[nodiscard]] bool has_other_than(const chat::SessionHash& session) const {
    return latest_session_.load(std::memory_order_relaxed) != prefix_of(session) &&
           std::chrono::steady_clock::now() < active_until_.load(std::memory_order_relaxed);
  }

 private:
  static constexpr std::chrono::seconds kActiveFor{10};

  [[nodiscard]] static std::uint64_t prefix_of(const chat::SessionHash& session) {
    std::uint64_t prefix = 0;
    std::memcpy(&prefix, session.bytes.data(), sizeof prefix);
    return prefix;
  }

  std::atomic<std::uint64_t> latest_session_{0};
  std::atomic<std::chrono::steady_clock::time_point> active_until_{};
};

}  // namespace parley::service
