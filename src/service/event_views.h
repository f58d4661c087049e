// EventViews converts and serializes an event once for all watchers who see it alike. Watchers receive one
// event after the other, in account order, so only the latest event and viewer need caching. Thread-safe.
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
