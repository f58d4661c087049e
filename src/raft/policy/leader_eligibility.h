// LeaderEligibility decides whether this node's disk and state machine are healthy enough for it to lead
// (docs/protocol.md, rules 11 and 16). An ineligible node does not campaign, and if it is the leader,
// MembershipPolicy hands leadership over. A lack of free space is handled by MembershipPolicy alone.
//
// A disk is stalled while an unfinished log write is older than half an election timeout. A stall makes a
// follower ineligible at once. It makes a leader ineligible only if the followers' disks are doing better
// (see DiskLatencyComparison) or if its disk completes no write for 16 election timeouts.
//
// This class is optional: Core works without it, and the code that owns the Core decides whether to create
// it. Used only on the core thread.
#pragma once

#include <cstdint>
#include <deque>
#include <string_view>

#include "raft/core.h"
#include "raft/policy/disk_latency_comparison.h"

namespace parley::raft {

class LeaderEligibility {
 public:
  // Call this after every Core::tick(). May append an empty entry to a leader's log (see
  // DiskLatencyComparison).
  void tick(Core& core);
  // Call this when a StorageBatch is passed to the disk, in the order of the batch numbers.
  void batch_submitted(std::uint64_t number);
  // Call this when the batch `number` and all earlier ones are stored.
  void batch_stored(std::uint64_t number);
  // Records whether the state machine can apply committed entries. The change is passed to the core at the
  // next reevaluate() or tick().
  void can_apply(bool can) { can_apply_ = can; }
  // Re-evaluates eligibility without waiting for the next tick, and enables or disables the core's campaigns.
  void reevaluate(Core& core);

  [[nodiscard]] bool has_batches_in_flight() const { return !in_flight_.empty(); }
  // Returns true if this node is eligible to lead.
  [[nodiscard]] bool is_fit() const { return can_apply_ && !is_ineligible_by_disk_; }
  // Returns a human-readable reason why this node is not eligible, or an empty string if it is eligible.
  [[nodiscard]] std::string_view ineligibility_reason() const;
  // Like ineligibility_reason(), but also reports the stalled disk of a leader that remains eligible.
  [[nodiscard]] std::string_view trouble() const;

  // Deprecated names from the 0.1 releases (see deprecated.h).
  void batch_leaves(std::uint64_t number) { batch_submitted(number); }
  void look(Core& core) { reevaluate(core); }
  [[nodiscard]] bool has_batches_under_way() const { return has_batches_in_flight(); }
  [[nodiscard]] std::string_view why_not() const { return ineligibility_reason(); }

 private:
  // A batch's age is measured in ticks, not in clock time. A process that was paused or starved does not make
  // up for the ticks that it missed, so the whole pause counts as one tick. The process therefore does not
  // mistake the pause for a stalled disk (docs/protocol.md, rule 11).
  struct Batch {
    std::uint64_t number = 0;
    std::uint64_t submitted_tick = 0;
  };

  // Returns how long the disk has had a write pending without completing any.
  [[nodiscard]] std::uint64_t blocked_ticks() const;

  std::uint64_t ticks_ = 0;
  std::uint64_t last_stored_tick_ = 0;
  DiskLatencyComparison comparison_;
  std::deque<Batch> in_flight_;  // Oldest first.
  bool can_apply_ = true;
  bool is_disk_stalled_ = false;
  // Whether a disk stall has made this node ineligible. Once set, it stays set until the stall ends.
  bool is_ineligible_by_disk_ = false;
  bool may_campaign_ = true;  // The value that was last passed to Core::may_campaign().
};

}  // namespace parley::raft
