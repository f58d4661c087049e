// Scheduler is the simulator's virtual clock and event queue. Events that are due at the same time run in the
// order in which they were scheduled, which keeps a run deterministic. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "sim/environment/random.h"

namespace parley::sim {

class Scheduler {
 public:
  using Action = std::move_only_function<void()>;

  [[nodiscard]] Time now() const { return now_; }
  [[nodiscard]] std::uint64_t events_run() const { return events_run_; }

  void at(Time when, Action action);
  void after(Duration delay, Action action) { at(now_ + delay, std::move(action)); }

  // Advances the clock to the next event and runs it. Returns false if no event is queued.
  bool run_next();

 private:
  // An element of the priority queue `heap_`. The event's action is stored separately in `actions_`, so that
  // reordering the queue moves only these small structs.
  struct Event {
    Time when;
    std::uint64_t sequence;
    std::size_t slot;  // An index into `actions_`.
  };
  static bool is_later(const Event& a, const Event& b) {
    return a.when != b.when ? a.when > b.when : a.sequence > b.sequence;
  }

  Time now_{0};
  std::uint64_t scheduled_ = 0;
  std::uint64_t events_run_ = 0;
  std::vector<Event> heap_;  // The earliest event is on top.
  std::vector<Action> actions_;
  std::vector<std::size_t> free_slots_;  // Unused indexes of `actions_`.
};

}  // namespace parley::sim
