#include "sim/environment/scheduler.h"

#include <algorithm>
#include <utility>

namespace parley::sim {

void Scheduler::at(Time when, Action action) {
  base::ensure(when >= now_, "no event is scheduled in the past");
  if (free_slots_.empty()) {
    free_slots_.push_back(actions_.size());
    actions_.emplace_back();
  }
  const std::size_t slot = free_slots_.back();
  free_slots_.pop_back();
  actions_[slot] = std::move(action);
  heap_.push_back({.when = when, .sequence = scheduled_++, .slot = slot});
  std::push_heap(heap_.begin(), heap_.end(), is_later);
}

bool Scheduler::run_next() {
  if (heap_.empty()) {
    return false;
  }
  std::pop_heap(heap_.begin(), heap_.end(), is_later);
  const Event event = heap_.back();
  heap_.pop_back();
  Action action = std::exchange(actions_[event.slot], {});
  free_slots_.push_back(event.slot);
  now_ = event.when;
  ++events_run_;
  action();
  return true;
}

}  // namespace parley::sim
