// What becomes of a cluster of shipped nodes when nothing breaks but its leader (docs/testing.md, J10).
// Owned by: nobody. Any thread; a run is of one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "sim/shipped/world.h"

namespace parley::sim {

struct ShippedFailover {
  std::uint64_t terms = 0;  // that it took: more than 1 is a split vote
  Duration gap{0};          // until an entry of the new leader was applied
};

enum class LeaderTrouble : std::uint8_t {
  killed,
  disk_hangs,       // for three seconds (rule 11)
  state_disk_full,  // for good (rule 16)
};

struct FailoverOptions {
  std::uint64_t seed = 1;
  std::uint32_t nodes = 3;
  Duration news_spread{500};  // so much later the last peer sees its connection close than the first
  WriteTime log_write{Duration(100), Duration(500)};
  Listener listener{};  // is told what happens
};

// Nothing: nobody took over.
[[nodiscard]] std::optional<ShippedFailover> replace_leader(const FailoverOptions& options,
                                                            LeaderTrouble trouble);
// Of three nodes one is a long way behind when the second dies and the leader's state cannot be written any
// more: only the leader can bring it up. True: it leads in the end.
[[nodiscard]] bool last_follower_takes_over(std::uint64_t seed);
// The states of the leader and of one follower cannot be written, and the disk of the other hangs for three
// seconds: nobody can lead. How long the leader keeps up the appearance; nothing: until the end.
[[nodiscard]] std::optional<Duration> leader_among_the_ill_stays(std::uint64_t seed);
// Of three nodes with priorities the highest is ill each time that it leads, and an operator then chooses
// another.
struct IllFavourite {
  std::vector<Duration> waits;  // until it led again
  bool does_choice_stay = false;
};
[[nodiscard]] std::optional<IllFavourite> favour_the_ill(std::uint64_t seed, std::size_t times);
// One stall of one node's disk. Node 0 is the leader at the start, and the others are its followers.
struct DiskStall {
  std::size_t node = 0;
  Duration begins{0};
  Duration lasts{0};
};
enum class Traffic : std::uint8_t {
  steady,
  single_write,  // the cluster is idle, except for one write at time 0
};
// Returns how long the leader kept its term, or nothing if it kept the term beyond the end of all stalls.
[[nodiscard]] std::optional<Duration> time_until_leader_resigns(const FailoverOptions& options,
                                                                Traffic traffic,
                                                                const std::vector<DiskStall>& stalls);
// A follower gets no time for so long. True: the leader still leads, in the same term.
[[nodiscard]] bool leader_survives_starved_follower(const FailoverOptions& options, Duration starved);

}  // namespace parley::sim
