// HeartbeatSchedule decides when each watch gets its next heartbeat.
//
// The watches of one client connection form a group and get their heartbeats together, so that the transport
// can send them in one packet. A group's heartbeats are due at whole intervals after its first watch was
// added. Clients connect at different times, so the groups are due at different times too. This avoids one
// large burst of heartbeats, which would delay the delivery of events. Not thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <queue>
#include <unordered_map>
#include <utility>
#include <vector>

namespace parley::node {

template <class Watch>
class HeartbeatSchedule {
 public:
  using Time = std::chrono::steady_clock::time_point;

  explicit HeartbeatSchedule(std::chrono::nanoseconds interval) : interval_(interval) {}

  // Adds a watch. Its first heartbeat is due at most one interval after `now`.
  void add(std::uint64_t connection_id, Watch watch, Time now) {
    std::vector<Watch>& group = groups_[connection_id];
    if (group.empty()) {
      const Time slot_start = now - now.time_since_epoch() % (interval_ / kSlotsPerInterval);
      due_times_.emplace(slot_start + interval_, connection_id);
    }
    group.push_back(std::move(watch));
  }

  [[nodiscard]] Time next_due_at() const { return due_times_.empty() ? Time::max() : due_times_.top().first; }

  // Calls `send` for each watch whose heartbeat is due, and removes the watch if `send` returns false.
  void send_due(Time now, const auto& send) {
    while (next_due_at() <= now) {
      const auto [due_at, connection_id] = due_times_.top();
      due_times_.pop();
      const auto group = groups_.find(connection_id);
      std::erase_if(group->second, [&send](const Watch& watch) { return !send(watch); });
      if (group->second.empty()) {
        groups_.erase(group);
      } else {
        // Skip any missed heartbeats, and keep the next due time a whole number of intervals after `due_at`.
        // If the interval started at `now`, all groups that a stall has delayed would become due together.
        const auto missed = (now - due_at) / interval_;
        due_times_.emplace(due_at + (missed + 1) * interval_, connection_id);
      }
    }
  }

 private:
  // The interval is divided into this many slots. Due times are rounded down to the start of a slot, so that
  // send_due() has work at most once per slot.
  static constexpr int kSlotsPerInterval = 100;

  using DueTime = std::pair<Time, std::uint64_t>;  // The second value is a key of `groups_`.

  const std::chrono::nanoseconds interval_;
  std::unordered_map<std::uint64_t, std::vector<Watch>> groups_;
  std::priority_queue<DueTime, std::vector<DueTime>, std::greater<>> due_times_;
};

}  // namespace parley::node
