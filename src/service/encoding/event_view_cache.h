// EventViewCache serializes an event once for all watchers that receive the same bytes. Most accounts get the
// event's common view, but some, such as its author, get a personal view. The node delivers each event to all
// its watchers before the next event, and to all watchers of one account in a row. It is therefore enough to
// cache the latest common view and the latest personal view. Thread-safe.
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
