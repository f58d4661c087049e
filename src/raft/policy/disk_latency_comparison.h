// DiskLatencyComparison decides whether the followers' disks are doing better than the disk of a leader whose
// log write is blocked (docs/protocol.md, rule 11). If they are, the leader should give up leadership. But
// nodes that share a disk or a storage network stall together, and electing another leader would then only
// add to the delay. Private to LeaderEligibility. Used only on the core's thread.
//
// A follower that has stored more than the leader proves nothing, because its write may have finished just
// before a common stall began. So the leader appends a probe, an empty entry, while its own write is blocked,
// and measures how long each follower takes to store the probe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "raft/core.h"

namespace parley::raft {

class DiskLatencyComparison {
 public:
  // Call this once per tick, whatever the node's role. `blocked_ticks` is the number of ticks for which this
  // node's disk has had writes pending and has completed none of them. On a leader, this may append a probe
  // (an empty entry) to the log.
  void tick(Core& core, std::uint64_t blocked_ticks);
  // Call this when this node's disk completes a write. A probe compares the followers' disks with a blocked
  // disk, and this node's disk is no longer blocked. So this function discards the current probe, and the
  // times at which the followers stored it.
  void own_write_completed();

  // Returns true if the voters with a better disk form a majority without this node. A smaller group could
  // not elect a new leader, because each voter must write its vote to disk, and the remaining voters' disks
  // may be blocked too.
  [[nodiscard]] bool are_others_better() const { return are_others_better_; }

 private:
  struct TimedEntry {
    Index index;
    std::uint64_t sent_tick = 0;
  };
  struct FollowerDisk {
    std::optional<TimedEntry> sample;  // The entry whose acknowledgement is being timed.
    std::uint64_t slowest_ticks = 0;   // The duration of the slowest recent sample.
    std::uint64_t slowest_at_tick = 0;
    std::optional<std::uint64_t> probe_stored_tick;
  };

  void measure(FollowerDisk& disk, const PeerStatus& peer, Index last, std::uint64_t timeout_ticks) const;
  [[nodiscard]] bool is_better(const FollowerDisk& disk, std::uint64_t blocked_ticks,
                               std::uint64_t timeout_ticks) const;

  std::uint64_t now_ticks_ = 0;
  std::optional<Term> led_term_;  // The term of the measurements. Empty while this node does not lead.
  std::optional<TimedEntry> probe_;
  std::map<Member, FollowerDisk> followers_;
  bool are_others_better_ = false;
};

}  // namespace parley::raft
