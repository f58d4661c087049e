#include "sim/environment/scheduler.h"

#include <algorithm>
#include <utility>

namespace parley::sim {

void Scheduler::at(Time when, Action action) {
  base::ensure(when >= now_, "nothing is scheduled into the past");
  if (free_.empty()) {
    free_.push_back(actions_.size());
    actions_.emplace_back();
  }
  const std::size_t slot = free_.back();
  free_.pop_back();
  actions_[slot] = std::move(action);
  heap_.push_back({.when = when, .order = scheduled_++, .slot = slot});
  std::push_heap(heap_.begin(), heap_.end(), later);
}

bool Scheduler::run_next() {
  if (heap_.empty()) {
    return false;
  }
  std::pop_heap(heap_.begin(), heap_.end(), later);
  const Event event = heap_.back();
  heap_.pop_back();
  Action action = std::exchange(actions_[event.slot], {});
  free_.push_back(event.slot);
  now_ = event.when;
  ++events_run_;
  action();
  return true;
}

}  // namespace parley::sim
