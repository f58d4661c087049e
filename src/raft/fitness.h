// Fitness: whether this node is eligible to lead, judged by its disk and its state machine (docs/protocol.md,
// rules 11 and 16). An unfit node does not campaign, and if it leads, Stewardship hands leadership over. A
// stalled disk makes a follower unfit at once, but a leader only if other disks are doing better or the stall
// goes on for long. Whoever drives a Core owns this object beside it, and uses it on the core's thread.
#pragma once

#include <cstdint>
#include <deque>
#include <string_view>

#include "raft/core.h"
#include "raft/disk_comparison.h"

namespace parley::raft {

class Fitness {
 public:
  // Once for each tick of the core, after it. May append an empty entry to a leader's log (DiskComparison).
  void tick(Core& core);
  // The core's batches, in the order of their numbers: on their way to the disk, and stored up to one.
  void batch_leaves(std::uint64_t number);
  void batch_stored(std::uint64_t number);
  // What is committed can be applied. look() takes it in at once, the next tick at the latest.
  void can_apply(bool can) { can_apply_ = can; }
  void look(Core& core);

  [[nodiscard]] bool has_batches_under_way() const { return !on_the_way_.empty(); }
  [[nodiscard]] bool is_fit() const { return can_apply_ && !is_unfit_by_disk_; }
  // Why it is not, for people; empty: it is.
  [[nodiscard]] std::string_view why_not() const;
  // Like why_not(), but also reports the stalled disk of a leader that stays in office.
  [[nodiscard]] std::string_view trouble() const;

 private:
  // Ticks, not time: one that comes late counts once, so that a process that stood still, or was starved,
  // does not take that for a disk that hangs (rule 10).
  struct Batch {
    std::uint64_t number = 0;
    std::uint64_t since_tick = 0;
  };

  // How long the disk has had a write pending without completing any.
  [[nodiscard]] std::uint64_t blocked_ticks() const;

  std::uint64_t ticks_ = 0;
  std::uint64_t last_stored_tick_ = 0;
  DiskComparison comparison_;
  std::deque<Batch> on_the_way_;  // oldest first
  bool can_apply_ = true;
  bool is_disk_stalled_ = false;
  bool is_unfit_by_disk_ = false;  // once set, stays set until the stall ends
  bool may_campaign_ = true;       // what the core was told last
};

}  // namespace parley::raft
