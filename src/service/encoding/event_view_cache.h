// EventViewCache serializes an event once for all watchers that receive the same bytes. The node delivers
// each event to all its watchers, in account order, before it delivers the next event. It is therefore enough
// to cache the latest common view and the latest personal view. Thread-safe.
#pragma once

#include <mutex>
#include <string>

#include "chat/model/event.h"

namespace parley::service {

class EventViewCache {
 public:
  // Returns the serialized WatchResponse that shows `event` to `viewer`.
  [[nodiscard]] std::string serialize(const chat::SharedEvent& event, chat::AccountId viewer);

 private:
  struct View {
    chat::SharedEvent event;
    chat::AccountId viewer;
    std::string bytes;
  };

  std::mutex mutex_;
  View common_;
  View personal_;
};

}  // namespace parley::service
