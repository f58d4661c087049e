// Timeline lists the events of the demo. For each fault it records the longest period in which no write was
// acknowledged. Timeline reads no clock: the caller supplies the current time.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cli/demo/action_runner.h"
#include "cli/demo/dashboard.h"

namespace parley::demo {

class Timeline {
 public:
  using GapFunction = std::function<std::chrono::milliseconds(Time from, Time to)>;

  explicit Timeline(Time begin) : begin_(begin) {}

  void add(TimelineEvent event) { entries_.push_back({.event = std::move(event)}); }
  // For each recent fault, recomputes the longest gap in the period that follows the fault. That period ends
  // at the next fault, or after 20 seconds if no fault has followed.
  void update_gaps(Time now, const GapFunction& longest_gap);

  [[nodiscard]] std::vector<TimelineLine> lines() const;
  [[nodiscard]] std::vector<ChartMark> marks() const;
  [[nodiscard]] std::size_t size() const { return entries_.size(); }

 private:
  struct Entry {
    TimelineEvent event;
    std::optional<std::chrono::milliseconds> gap;
    bool is_final = false;  // The fault's interval has ended, so `gap` no longer changes.
  };
  Time begin_;
  std::vector<Entry> entries_;
};

}  // namespace parley::demo
