// WriteActivity estimates from new log entries whether clients are writing. If so, the node is *busy*, and
// throttles the copying and sending of its state. Passive. Used by one thread.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "base/ids.h"
#include "node/util/steady_time.h"

namespace parley::node {

class WriteActivity {
 public:
  // Each entry extends the busy period by this much. At a steady 100 entries a second the node is always
  // busy, while occasional entries slow a snapshot transfer only a little.
  static constexpr std::chrono::milliseconds kBusyTimePerEntry{10};
  // The node is busy for at most this long after its last entry. The time is enough to bridge the gap between
  // two batches of entries in a cluster with long round trips.
  static constexpr std::chrono::milliseconds kMaxBusyTime{200};

  // Records that the entries up to `position` have arrived.
  void observe(base::Position position, SteadyTime now) {
    if (position <= last_position_) {
      return;
    }
    const auto entries = static_cast<std::int64_t>(
        std::min<std::uint64_t>(position.value() - last_position_.value(), kMaxBusyTime / kBusyTimePerEntry));
    last_position_ = position;
    busy_until_ = std::min(std::max(busy_until_, now) + entries * kBusyTimePerEntry, now + kMaxBusyTime);
  }
  [[nodiscard]] bool is_busy(SteadyTime now) const { return now < busy_until_; }

 private:
  base::Position last_position_;
  SteadyTime busy_until_;
};

}  // namespace parley::node
