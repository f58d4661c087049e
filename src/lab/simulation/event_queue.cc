#include "lab/simulation/event_queue.h"

#include <algorithm>
#include <utility>

namespace parley::lab {

bool EventQueue::is_later(const Entry& a, const Entry& b) {
  return a.time != b.time ? a.time > b.time : a.sequence > b.sequence;
}

void EventQueue::schedule(Duration time, Cause cause, Task task) {
  heap_.push_back(
      {.time = std::max(time, now_), .sequence = next_sequence_++, .cause = cause, .task = std::move(task)});
  std::ranges::push_heap(heap_, is_later);
}

bool EventQueue::run_next(Duration deadline) {
  if (heap_.empty() || heap_.front().time > deadline) {
    now_ = deadline;
    return false;
  }
  std::ranges::pop_heap(heap_, is_later);
  Entry entry = std::move(heap_.back());
  heap_.pop_back();
  now_ = entry.time;
  cause_ = entry.cause;
  entry.task();
  cause_ = {};
  return true;
}

}  // namespace parley::lab
