// Decides when the searcher may purge deleted words from the search index.
//
// A *pass* rewrites each dirty shard once, however many deletions that shard had. A pause after each pass
// lets further deletions accumulate. The pause is proportional to the time that the pass took, so a small
// index is purged almost at once. kMaxPause limits the pause, and thus how long deleted words stay on disk
// (docs/rooms.md). Used only on the search thread.
#pragma once

#include <algorithm>
#include <chrono>
#include <utility>

namespace parley::node {

class SearchPurgeSchedule {
 public:
  using Clock = std::chrono::steady_clock;

  [[nodiscard]] bool is_due(Clock::time_point now) const { return now >= next_pass_; }

  // Records one step of a pass. `has_more` is false for the last step, after which the next pass is
  // scheduled.
  void on_step(Clock::time_point began, Clock::time_point ended, bool has_more) {
    pass_time_ += ended - began;
    if (!has_more) {
      next_pass_ = ended + std::min(kPauseFactor * std::exchange(pass_time_, {}), kMaxPause);
    }
  }

 private:
  static constexpr int kPauseFactor = 50;
  static constexpr Clock::duration kMaxPause = std::chrono::seconds(15);

  Clock::time_point next_pass_;
  Clock::duration pass_time_{};
};

}  // namespace parley::node
