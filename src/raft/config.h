// The settings of a Core, which are fixed when it is constructed. For the set of voters and learners, see
// Configuration in types.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>

#include "raft/types.h"

namespace parley::raft {

struct TimingConfig {
  // A follower starts a pre-vote after a period without messages from a leader. Each node draws that period
  // at random, between this value and twice this value. A value that is too small causes needless elections
  // under load. A value that is too large delays the replacement of a dead leader.
  std::uint32_t election_timeout_ticks = 15;
  // The interval between a leader's heartbeats. Must be at most a third of election_timeout_ticks.
  std::uint32_t heartbeat_ticks = 2;
  bool operator==(const TimingConfig&) const = default;
};

// Limits on message sizes, queues and memory.
struct FlowConfig {
  // Limits for one AppendRequest. An entry that exceeds the size limit is sent alone.
  std::size_t max_append_size_bytes = 512 * 1024;
  std::size_t max_append_entries = 1024;
  // Limits for the appends that one peer has not acknowledged yet. While either limit is reached, the leader
  // sends that peer no further entries.
  std::size_t max_inflight_appends = 64;
  std::size_t max_inflight_bytes = 8 * 1024 * 1024;
  // Core::propose() returns `overloaded` if the leader's uncommitted entries would exceed this size. An entry
  // that exceeds the limit by itself is accepted if no other entry of this term is uncommitted.
  std::size_t max_uncommitted_bytes = 64 * 1024 * 1024;
  // While the in-memory entries exceed this size, the oldest stored and committed ones are evicted.
  std::size_t max_cached_bytes = 64 * 1024 * 1024;
  // Limits the entries that were delivered in Output::committed and not yet reported to Core::applied(). An
  // entry that exceeds the limit is delivered alone. Core::install() resets the count, even if entries that
  // were delivered earlier are still unapplied.
  std::size_t max_unapplied_bytes = 16 * 1024 * 1024;
  // Further reads fail at once while this many are waiting for their read barrier.
  std::size_t max_pending_reads = 100'000;
  bool operator==(const FlowConfig&) const = default;
};

struct Config {
  Member self;
  // The node with the highest priority should lead, once it has caught up. Nothing in src/raft reads this
  // field, so setting it has no effect by itself. The caller must put each node's priority into a Candidacy
  // (policy/candidacy.h), and pass the candidacies to the leadership policies. These policies act only
  // through leadership transfers and the timing of campaigns, so a priority never lets a node with a shorter
  // log win an election.
  std::uint32_t priority = 0;
  TimingConfig timing;
  FlowConfig flow;
  // Seeds the election timeouts and the ids of ReadIndexRequests. It must differ at every start, so that a
  // response to an earlier process is not mistaken for a response to this one.
  std::uint64_t seed = 0;

  // Returns a description of the first invalid setting, if there is one.
  [[nodiscard]] std::expected<void, std::string> validate() const;
  bool operator==(const Config&) const = default;
};

}  // namespace parley::raft
