// Private types of the WatchHub: the state of one watch, and the results that reader threads return about
// watches.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "node/watch/watch_hub.h"

namespace parley::node {

// node/watch/watch_hub.h describes how a watch moves through these stages.
enum class WatchStage : std::uint8_t { waiting, checking, to_replay, replaying, catching_up, live, ended };

struct WatchHub::Watch {
  WatchStart start;
  std::shared_ptr<WatchSink> sink;
  std::mutex sink_mutex;   // Held during each call of the sink.
  bool is_closed = false;  // Guarded by `sink_mutex`. Once it is set, the sink is not called again.
  std::atomic<bool> is_cancelled{false};  // The subscriber has cancelled the watch, or rejected a resync.

  // The following fields are used only on the watch thread.
  WatchStage stage = WatchStage::waiting;
  base::Position cursor;            // The watch has received all its events up to this position.
  base::Position checked_at;        // The session was valid at this position. None before the first check.
  bool has_sent_heartbeat = false;  // True after the first heartbeat since the start or the last resync.
  bool is_foreign = false;          // The start position belongs to another cluster.
};

// The result of checking a watch's session on a reader thread.
struct WatchHub::SessionCheck {
  WatchPtr watch;
  std::optional<base::Error> error;  // If set, the watch ends with this error.
  base::Position snapshot;           // The position of the read snapshot that the check used.
  base::Position oldest_replayable;  // The oldest position from which the state can replay events.
};

// One page of a replay: the events after `from`, up to and including `through`, for all of `watches`. Each
// watch skips the events up to its own cursor.
struct WatchHub::ReplayPage {
  std::vector<WatchPtr> watches;
  bool is_shared_scan = false;
  base::Position from;
  std::optional<base::Error> error;  // If set, the watches end with this error.
  bool is_too_old = false;
  std::vector<chat::SharedEvent> events;
  base::Position through;
};

}  // namespace parley::node
