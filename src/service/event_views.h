// EventViews serializes an event once for all watchers that get the same bytes. Each event goes to all its
// watchers, ordered by account, before the next, so one shared and one personal view are cached. Thread-safe.
#pragma once

#include <mutex>
#include <string>

#include "chat/event.h"

namespace parley::service {

class EventViews {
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
