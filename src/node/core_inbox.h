// CoreInbox: the bounded queue of the core thread, which it wakes once for all that comes between two turns.
// Owned by: the replica. Any thread pushes; take: the core thread.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <mutex>

#include "node/core_events.h"
#include "node/core_thread.h"

namespace parley::node {

class CoreInbox {
 public:
  CoreInbox(std::size_t capacity_events, CoreThread& core) : capacity_events_(capacity_events), core_(core) {}
  CoreInbox(const CoreInbox&) = delete;
  CoreInbox& operator=(const CoreInbox&) = delete;

  // False, and `event` untouched, if the inbox is full or closed.
  [[nodiscard]] bool try_push(CoreEvent&& event);
  // Waits for room; the core thread, which would wait for itself, goes beyond the bound until its next turn.
  // False, and `event` untouched, if the inbox is closed.
  [[nodiscard]] bool push_waiting(CoreEvent&& event);

  // Everything there is.
  [[nodiscard]] std::deque<CoreEvent> take();

  // Refuses what comes from now on, and answers whoever waits for what is inside.
  void close();

 private:
  [[nodiscard]] bool add(CoreEvent&& event, std::unique_lock<std::mutex> lock);

  const std::size_t capacity_events_;
  CoreThread& core_;
  std::mutex mutex_;
  std::condition_variable not_full_;
  std::deque<CoreEvent> events_;
  bool closed_ = false;
};

// Answers whoever waits for an event that no turn will take.
void turn_away(CoreEvent& event);

}  // namespace parley::node
