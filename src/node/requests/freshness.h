// Freshness computes the age that stale reads report: the time since this node's readable state was last
// known to be current. Once the state has reached the position that a read barrier returned, the state counts
// as current as of the time at which this node requested that barrier. Thread-safe.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <utility>

#include "node/util/boot_time.h"

namespace parley::node {

class Freshness {
 public:
  // `clock` must keep running while the machine is suspended, because the state also grows stale during that
  // time. `clock` must be safe to call from any thread.
  explicit Freshness(std::function<BootTime()> clock) : clock_(std::move(clock)) {}

  [[nodiscard]] BootTime now() const { return clock_(); }
  // Records that the state has reached the position of a read barrier that was requested at `requested_at`.
  // The state therefore contains all writes that were committed by that time.
  void advance_to(BootTime requested_at) {
    const std::scoped_lock lock(mutex_);
    current_as_of_ = current_as_of_ ? std::max(*current_as_of_, requested_at) : requested_at;
  }
  // Returns the last time at which the state is known to have been current. Call this before opening a read
  // snapshot, so that the result also holds for that snapshot.
  [[nodiscard]] std::optional<BootTime> current_as_of() const {
    const std::scoped_lock lock(mutex_);
    return current_as_of_;
  }
  [[nodiscard]] std::optional<std::uint32_t> age_ms(std::optional<BootTime> since) const {
    if (!since) {
      return std::nullopt;
    }
    const auto age = std::chrono::duration_cast<std::chrono::milliseconds>(now() - *since).count();
    return static_cast<std::uint32_t>(std::clamp<std::int64_t>(age, 0, UINT32_MAX));
  }

 private:
  const std::function<BootTime()> clock_;
  mutable std::mutex mutex_;
  std::optional<BootTime> current_as_of_;
};

}  // namespace parley::node
