// BatchPace: when the writes that have gathered become a batch. One costs each node a sync, four wake-ups and
// four messages, however small it is. So it waits for the batch before it; and where many write, for half of
// them: one half is in the log while the other hears its answers and writes again. How many they are shows
// whenever the time is over before they have come, and by waiting that long once a second. Who writes alone,
// or with few others, waits for nobody. Passive. Owned by: the core loop. Core thread alone.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>

#include "node/steady_time.h"

namespace parley::node {

// Also for a batch that takes longer (a slow disk, a far majority): the next goes beside it.
inline constexpr std::chrono::milliseconds kLongestGathering{6};

class BatchPace {
 public:
  struct Waiting {
    std::size_t writes = 0;
    bool is_batch_under_way = false;
    bool is_leader = false;
  };

  // True: they go now.
  [[nodiscard]] bool lets_go(const Waiting& waiting, SteadyTime now);
  // When it lets go whatever has come; nothing: nothing waits.
  [[nodiscard]] std::optional<SteadyTime> latest() const;

 private:
  [[nodiscard]] std::size_t awaited(const Waiting& waiting, SteadyTime now) const;

  std::optional<SteadyTime> since_;  // writes wait
  std::size_t writers_ = 0;
  SteadyTime count_holds_until_;
};

}  // namespace parley::node
