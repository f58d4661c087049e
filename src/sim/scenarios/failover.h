// Scripted scenarios that measure how a simulated cluster replaces a failed or unhealthy leader
// (tests/scenarios.md, F7, J10, J11 and J19). Each function builds its own cluster and runs on the calling
// thread. Rule numbers refer to docs/protocol.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "sim/node/node_context.h"

namespace parley::sim {

struct FailoverResult {
  std::uint64_t terms = 0;  // How many terms the failover took. A split vote makes it more than 1.
  Duration downtime{0};     // The time from the fault until an entry of the new leader was applied.
};

enum class LeaderFault : std::uint8_t {
  killed,
  disk_hangs,       // For three seconds (rule 11).
  state_disk_full,  // The disk that holds the leader's state becomes full, and stays full (rule 16).
};

struct FailoverOptions {
  std::uint64_t seed = 1;
  std::uint32_t nodes = 3;
  // The peers notice a closed connection at different times. Each peer notices it after a random delay of up
  // to this long, in addition to the network's latency.
  Duration close_notice_spread{500};
  WriteLatency log_write{Duration(100), Duration(500)};
  TraceListener listener{};  // Receives the trace.
};

// Injects `fault` into the leader of a healthy cluster. Returns nullopt if no other node takes over.
[[nodiscard]] std::optional<FailoverResult> replace_leader(const FailoverOptions& options, LeaderFault fault);
// In a cluster of three, one follower is far behind when the other follower crashes and the leader's state
// disk fills up. Only the unhealthy leader can bring the lagging follower up to date. Returns true if that
// follower becomes the leader.
[[nodiscard]] bool last_follower_takes_over(std::uint64_t seed);
// The state disks of the leader and of one follower fill up, and the other follower's disk hangs for three
// seconds, so no node can lead. Returns the time from the leader noticing its problem until it steps down, or
// nullopt if it never does.
[[nodiscard]] std::optional<Duration> time_until_step_down_without_successor(std::uint64_t seed);
struct FlakyPreferredLeaderResult {
  // For each stall of the preferred node's disk, the time until that node led again.
  std::vector<Duration> waits;
  bool operator_choice_stays = false;
};
// In a cluster of three, stalls the disk of the node with the highest priority whenever that node becomes the
// leader. `times` is the total number of stalls. After the last stall, an operator transfers leadership to
// another node. Returns nullopt if an expected change of leader does not happen.
[[nodiscard]] std::optional<FlakyPreferredLeaderResult> run_flaky_preferred_leader(std::uint64_t seed,
                                                                                   std::size_t times);
// One stall of one node's disk. Node 0 is the leader at the start, and the others are its followers.
struct DiskStall {
  std::size_t node = 0;
  Duration start{0};
  Duration duration{0};
};
enum class Traffic : std::uint8_t {
  steady,
  single_write,  // The cluster is idle, except for one write at time 0.
};
// Stalls the disks as `stalls` specifies, and returns the time until the original leader stops leading.
// Returns nullopt if that node still leads in the same term two seconds after all stalls have ended.
[[nodiscard]] std::optional<Duration> time_until_leader_resigns(const FailoverOptions& options,
                                                                Traffic traffic,
                                                                const std::vector<DiskStall>& stalls);
enum class HungNodes : std::uint8_t { leader, all };
struct ApplyHangResult {
  // The time from the start of the hang until the original leader stopped leading, or nullopt if it did not.
  std::optional<Duration> resigned_after;
  // Whether every client made progress between the leader's resignation and the end of the hang.
  bool served_clients_during_hang = false;
  bool has_recovered = false;  // Whether every node was ready and every client made progress after the hang.
};
// Hangs the apply thread of the leader or of all nodes for `duration`. The logs keep working (rule 16).
[[nodiscard]] ApplyHangResult run_apply_hang(const FailoverOptions& options, HungNodes hung,
                                             Duration duration);
// Freezes one follower for the duration given by `starved`. Returns true if the leader still leads in the
// same term afterwards.
[[nodiscard]] bool leader_survives_starved_follower(const FailoverOptions& options, Duration starved);

}  // namespace parley::sim
