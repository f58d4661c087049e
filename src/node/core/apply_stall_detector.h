// ApplyStallDetector notices when the apply thread hangs, for example in a read of the state file that never
// returns (docs/protocol.md, rule 16). The Applier reports its own errors, but it cannot report a hang.
//
// The Applier counts its steps in ApplyProgress::steps, and takes a step once a second even when it is idle.
// The apply thread counts as stalled once that counter has stood still for a number of ticks. The core loop
// does not make up for ticks that it missed, so a pause of the whole process is not mistaken for a stall.
//
// Used only on the core thread.
#pragma once

#include <cstdint>

namespace parley::node {

class ApplyStallDetector {
 public:
  explicit ApplyStallDetector(std::uint64_t timeout_ticks) : timeout_ticks_(timeout_ticks) {}

  // Call this once per tick, with the current value of ApplyProgress::steps.
  void tick(std::uint64_t steps) {
    ticks_without_step_ = steps == last_steps_ ? ticks_without_step_ + 1 : 0;
    last_steps_ = steps;
  }

  [[nodiscard]] bool is_stalled() const { return ticks_without_step_ >= timeout_ticks_; }

 private:
  const std::uint64_t timeout_ticks_;
  std::uint64_t last_steps_ = 0;
  std::uint64_t ticks_without_step_ = 0;
};

}  // namespace parley::node
