// CoreInbox is the bounded queue of events for the core loop. Only the first event in an empty queue wakes
// the core thread, so there is at most one wake-up per loop iteration. Thread-safe: any thread may push, and
// the core thread takes the events.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <mutex>

#include "node/core/core_events.h"
#include "node/core/core_thread.h"

namespace parley::node {

class CoreInbox {
 public:
  CoreInbox(std::size_t capacity_events, CoreThread& core) : capacity_events_(capacity_events), core_(core) {}
  CoreInbox(const CoreInbox&) = delete;
  CoreInbox& operator=(const CoreInbox&) = delete;

  // Returns false, and leaves `event` unchanged, if the inbox is full or closed.
  [[nodiscard]] bool try_push(CoreEvent&& event);
  // Adds `event`, and blocks while the inbox is full. A call from the core thread never blocks, and exceeds
  // the capacity instead, because only that thread empties the inbox. Returns false, and leaves `event`
  // unchanged, if the inbox is closed.
  [[nodiscard]] bool push_blocking(CoreEvent&& event);
  // Like push_blocking(), but calls cancel_event() if the inbox is closed. Blocking cannot deadlock, because
  // the core thread never waits for the threads that post events.
  void post(CoreEvent event);

  [[nodiscard]] std::deque<CoreEvent> take_all();

  // Rejects all further events, and calls cancel_event() for those that are still queued.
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

// Completes the requests in an event that the core loop will never handle. Writes that already have results
// receive them, and all other requests fail.
void cancel_event(CoreEvent& event);

}  // namespace parley::node
