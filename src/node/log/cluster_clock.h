// ClusterClock computes the timestamp that a leader adds to each command (see "Time" in
// docs/architecture.md).
//
// Cluster time is the last cluster time that was in the log when this node became leader, plus the monotonic
// time that has passed since. Changing a wall clock therefore has no effect on it.
//
// Wall time is the median of the voters' wall clocks. Each clock is stored as an offset from this node's
// monotonic clock, taken when that voter last reported it. Until other voters have reported, a leader uses
// the previous leader's wall time if it has one, and otherwise its own clock.
//
// Passive. Used only on the core thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>

#include "base/ids.h"
#include "chat/model/types.h"
#include "node/util/steady_time.h"
#include "raft/types.h"

namespace parley::node {

class ClusterClock {
 public:
  explicit ClusterClock(chat::Timestamp last_in_log) : last_in_log_(last_in_log) {}

  // Records the timestamp of an entry in this node's log, whichever leader created it.
  void observe(const chat::Timestamp& timestamp);
  void on_became_leader(SteadyTime now);
  // Records this node's own wall clock, as read at `now`.
  void record_own_wall_time(std::int64_t unix_ms, SteadyTime now);
  // Records a voter's wall clock, taken from its heartbeat response.
  void record_voter_wall_time(base::NodeId voter, std::int64_t unix_ms, SteadyTime now);
  // Discards the clocks of nodes that are not voters in `configuration`, such as learners and removed nodes.
  void retain_voters(const raft::Configuration& configuration);
  // Records the wall time that the leader sent in its heartbeat, which is the median of the voters' clocks.
  void record_leader_wall_time(std::int64_t unix_ms, SteadyTime now);

  // Returns the timestamp for a command that the leader proposes now. Its cluster time never goes back. The
  // clock does not record the timestamp until observe() is called, because the log may refuse the proposal.
  [[nodiscard]] chat::Timestamp make_timestamp(SteadyTime now) const;
  [[nodiscard]] std::int64_t cluster_time_ms(SteadyTime now) const;
  // Returns the cluster time of the last timestamp in the log.
  [[nodiscard]] std::int64_t logged_cluster_time_ms() const { return last_in_log_.cluster_time_ms; }
  // Returns how much cluster time has passed since the last timestamp in the log. A change of leader would
  // lose this time, because the new leader continues from the last timestamp in the log.
  [[nodiscard]] std::int64_t unlogged_cluster_time_ms(SteadyTime now) const {
    return cluster_time_ms(now) - last_in_log_.cluster_time_ms;
  }
  // On the leader, returns the median of the voters' clocks. On a follower, returns the time that the leader
  // last sent, advanced to `now`, or the follower's own clock if no leader has sent a time yet. A new leader
  // keeps using the rule for followers until another voter has reported its clock.
  [[nodiscard]] std::int64_t wall_unix_ms(SteadyTime now, bool is_leader) const;

 private:
  [[nodiscard]] std::optional<std::int64_t> median_offset_ms(SteadyTime now) const;

  chat::Timestamp last_in_log_;
  SteadyTime leading_since_;
  std::int64_t cluster_time_at_start_ms_ = 0;
  std::optional<std::int64_t> own_offset_ms_;
  std::optional<std::int64_t> leader_offset_ms_;
  std::map<base::NodeId, std::int64_t> voter_offsets_ms_;
};

}  // namespace parley::node
