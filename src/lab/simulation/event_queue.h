// EventQueue is the simulator's clock. It runs actions in the order of their virtual times, and actions with
// the same time in the order in which they were scheduled. Here an action is a callback, such as a timer or
// the delivery of a message, and not the type Action in schedule.h. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "lab/protocol/protocol.h"

namespace parley::lab {

// Links an action to the user's request that led to it, so that the cost of the request can be measured.
struct Cause {
  std::optional<std::size_t> operation;  // An index into History::operations.
  std::uint32_t hops = 0;                // The number of messages between the request and the action.
};

class EventQueue {
 public:
  using Task = std::move_only_function<void()>;

  [[nodiscard]] Duration now() const { return now_; }
  // Returns the cause of the action that is running.
  [[nodiscard]] const Cause& cause() const { return cause_; }

  void schedule(Duration time, Cause cause, Task task);
  // Runs the next action and returns true, if one is due by `deadline`. Otherwise advances the clock to
  // `deadline` and returns false.
  bool run_next(Duration deadline);

 private:
  struct Entry {
    Duration time{};
    std::uint64_t sequence = 0;
    Cause cause;
    Task task;
  };
  static bool is_later(const Entry& a, const Entry& b);

  std::vector<Entry> heap_;
  std::uint64_t next_sequence_ = 0;
  Duration now_{};
  Cause cause_;
};

}  // namespace parley::lab
