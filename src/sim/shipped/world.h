// ShippedWorld: what a simulated node has around it; each has its own, with its own clock. Owned by: the run.
// One thread.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "node/log_keeper.h"
#include "node/peer_message.h"
#include "node/steady_time.h"
#include "raft/config.h"
#include "raft/stewardship.h"
#include "sim/random.h"
#include "sim/scheduler.h"
#include "sim/shipped/core_watch.h"
#include "sim/shipped/history.h"
#include "sim/shipped/ledger.h"
#include "sim/shipped/links.h"
#include "sim/shipped/story.h"

namespace parley::sim {

// What a node does wrong, so that a test sees that it is found.
enum class ShippedPlant : std::uint8_t {
  none,
  lying_disk,           // acknowledges syncs, and does nothing
  persisted_early,      // the log is told that a batch is stored while it is being written
  stale_read,           // a linearizable read is answered at once
  retry_as_new,         // a client asks again under a new request_id
  skip_entry,           // a committed entry is not applied
  deaf_after_restart,   // a node that has started again hears nobody
  endless_queue,        // the core gives out more than it was told to
  ready_without_files,  // a node reports ready before it has copied the files
};

// A monotonic clock that is too fast or too slow. It never jumps.
class DriftingClock {
 public:
  [[nodiscard]] Duration at(Time now) const { return shown_ + (now - since_) * speed_percent_ / 100; }
  void set_speed(Time now, std::int64_t percent) {
    shown_ = at(now);
    since_ = now;
    speed_percent_ = percent;
  }
  // How long it takes until it shows so much more; at least a moment.
  [[nodiscard]] Duration until(Duration more) const {
    return std::max(Duration(1), more * 100 / speed_percent_ + Duration(1));
  }

 private:
  Time since_{0};
  Duration shown_{0};
  std::int64_t speed_percent_ = 100;
};

// Of the log, for one write with its sync.
struct WriteTime {
  Duration shortest{80};
  Duration longest{3'000};
};

// So little that who was away for a moment needs a snapshot.
inline constexpr node::LogRetention kShortLog{.keep_bytes = 16'384, .keep_entries = 16, .most_bytes = 32'768};

struct ShippedWorld {
  Scheduler& scheduler;
  Links& links;
  History& history;
  Ledger& ledger;
  CoreWatch& cores;
  const Story& story;
  std::vector<node::ListedNode> listed;
  std::vector<std::string> join{};  // instead: of whoever may take this node in
  raft::FlowConfig flow;
  WriteTime log_write;
  node::LogRetention retention = kShortLog;
  raft::StewardshipLimits stewardship{};
  bool has_priorities = false;
  ShippedPlant plant = ShippedPlant::none;
  DriftingClock clock;

  [[nodiscard]] node::SteadyTime now() const {
    return node::SteadyTime(std::chrono::hours(1) + clock.at(scheduler.now()));
  }
  // The right wall clock; those of the nodes are moved.
  [[nodiscard]] std::chrono::milliseconds wall_clock() const {
    return std::chrono::milliseconds(1'700'000'000'000) +
           std::chrono::duration_cast<std::chrono::milliseconds>(scheduler.now());
  }
};

}  // namespace parley::sim
