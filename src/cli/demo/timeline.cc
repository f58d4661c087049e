#include "cli/demo/timeline.h"

namespace parley::demo {
namespace {

constexpr std::chrono::seconds kGapWindow{20};

}  // namespace

void Timeline::update_gaps(Time now, const GapFunction& longest_gap) {
  std::optional<Time> next_fault;
  for (auto entry = entries_.rbegin(); entry != entries_.rend() && !entry->is_final; ++entry) {
    if (!entry->event.is_fault) {
      continue;
    }
    const Time end = next_fault.value_or(entry->event.time + kGapWindow);
    entry->gap = longest_gap(entry->event.time, std::min(now, end));
    entry->is_final = now > end;
    next_fault = entry->event.time;
  }
}

std::vector<TimelineLine> Timeline::lines() const {
  std::vector<TimelineLine> lines;
  for (const Entry& entry : entries_) {
    lines.push_back(
        {.elapsed = std::chrono::duration_cast<std::chrono::milliseconds>(entry.event.time - begin_),
         .text = entry.event.text,
         .longest_gap = entry.gap});
  }
  return lines;
}

std::vector<ChartMark> Timeline::marks() const {
  std::vector<ChartMark> marks;
  for (const Entry& entry : entries_) {
    if (!entry.event.mark.empty()) {
      marks.push_back({.column = column_of(entry.event.time),
                       .text = entry.event.mark,
                       .is_fault = entry.event.is_fault});
    }
  }
  return marks;
}

}  // namespace parley::demo
