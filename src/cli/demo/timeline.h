// Timeline lists the events of the demo. For each fault it records the longest time during which no write was
// acknowledged. The caller passes in the time.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cli/demo/action_runner.h"
#include "cli/demo/dashboard.h"

namespace parley::demo {

class Story {
 public:
  using Silence = std::function<std::chrono::milliseconds(Time from, Time to)>;

  explicit Story(Time begin) : begin_(begin) {}

  void add(Event event) { told_.push_back({.event = std::move(event)}); }
  // Updates the longest gap after each recent fault. A fault's interval ends at the next fault, or after 20
  // seconds if no fault has followed.
  void measure(Time now, const Silence& silence);

  [[nodiscard]] std::vector<StoryLine> lines() const;
  [[nodiscard]] std::vector<ChartMark> marks() const;
  [[nodiscard]] std::size_t size() const { return told_.size(); }

 private:
  struct Told {
    Event event;
    std::optional<std::chrono::milliseconds> silence;
    bool is_measured = false;  // The fault's interval has ended, so `gap` no longer changes.
  };
  Time begin_;
  std::vector<Told> told_;
};

}  // namespace parley::demo
