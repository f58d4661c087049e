// EventViewCache serializes an event once for all watchers that receive the same bytes. Most accounts get the
// event's common view, but some, such as its author, get a personal view. The node delivers each new event to
// all its live watchers before the next event, and to all watchers of one account in a row. It is therefore
// enough to cache the latest common view and the latest personal view. The latest heartbeat is cached too,
// because the heartbeats that the node sends together are usually equal. Thread-safe.
#pragma once

#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <tuple>

#include "chat/model/event.h"
#include "node/api/chat_node.h"

namespace parley::service {

class EventViewCache {
 public:
  // Returns the serialized WatchResponse that shows `event` to `viewer`.
  [[nodiscard]] std::string serialize(const chat::SharedEvent& event, chat::AccountId viewer);
  // Returns the serialized WatchResponse for a heartbeat.
  [[nodiscard]] std::string serialize_heartbeat(base::Position position, const node::AsOf& as_of,
                                                bool writable);

 private:
  struct View {
    chat::SharedEvent event;
    chat::AccountId viewer;
    std::string bytes;
  };

  // The arguments of serialize_heartbeat(), with the fields of `as_of` listed separately.
  using HeartbeatFields =
      std::tuple<base::Position, base::Position, std::optional<std::uint32_t>, base::ClusterId, bool>;

  std::mutex mutex_;
  View common_;
  View personal_;
  std::optional<HeartbeatFields> heartbeat_fields_;
  std::string heartbeat_bytes_;
};

}  // namespace parley::service
