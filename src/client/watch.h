// Watch delivers one account's events from the log to a handler, in order and each exactly once, unless it
// reports a resync. It resumes the stream at another node if the current node fails or goes silent. It also
// moves if the current node is cut off from the majority, or far behind, while another node is not.
//
// A Watch runs its own thread, which calls the handler. It must be destroyed before its Client.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/error.h"
#include "client/client.h"
#include "parley/v1/api.pb.h"

namespace parley::client {

// Receives a watch's events. All methods are called on the watch's thread, one at a time.
class WatchHandler {
 public:
  virtual ~WatchHandler() = default;
  // Called whenever a node starts to serve the stream. `position` is the position at which that stream
  // starts.
  virtual void on_connected(const std::string& server, std::uint64_t position) = 0;
  // Called for each event and heartbeat, but not for a resync. The positions of events strictly increase. A
  // heartbeat may repeat an earlier position. A typing event is not in the log, so its position means
  // nothing.
  virtual void on_event(const v1::WatchResponse& event) = 0;
  // Called if events were missed, or the start position belongs to another cluster. The handler must reload
  // its data. The new stream is already open at this point, so no event is lost between the reload and the
  // stream.
  virtual void on_resync() = 0;
  // Called when a stream fails or cannot be opened, and the watch will try again, preferably at another node.
  virtual void on_stream_error(const std::string& server, const base::Error& error) = 0;
  // Called last, if an error ends the watch permanently, for example because the session has ended.
  // Destroying the Watch does not call this method.
  virtual void on_end(const base::Error& error) = 0;
};

struct WatchOptions {
  std::optional<std::uint64_t> after_position;  // If unset, the watch starts at the present.
  std::string cluster_id;                       // The cluster that `after_position` belongs to.
  // The watch moves to another node if it receives nothing, not even a heartbeat, for this long.
  std::chrono::milliseconds silence_limit{6'000};
  // If true, the watch also receives messages in rooms, and the further kinds of event that
  // WatchRequest.all_events lists in api.proto.
  bool all_events = false;
  // The cluster can defer the changes that a send, an edit or a retraction makes to the account's activity
  // items. If this option and `all_events` are both true, the watch receives an event when such a deferred
  // change takes effect.
  bool late_activity = false;
  bool typing = false;  // If true, the watch also receives typing notices.
};

class Watch {
 public:
  Watch(Client& client, WatchOptions start, WatchHandler& handler);
  ~Watch();  // Cancels the stream and joins the thread.
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

  // Cancels the current stream as if its node had failed. The watch then resumes, preferably at another node.
  void switch_server();
  // Returns the log position up to which the handler has processed events and heartbeats, or zero if it has
  // processed none yet. Typing events do not count.
  [[nodiscard]] std::uint64_t position() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace parley::client
