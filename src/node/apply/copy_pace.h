// CopyPace decides when the Applier takes the next step of copying the state, and how many pages it copies.
//
// No entry is applied during a step. A quiet node copies without pauses. A busy node (see WriteActivity)
// takes short steps at a limited rate, so that few writes wait, and none waits long.
//
// The copy does not run on another thread, because it would need one read snapshot for its whole duration.
// SQLite could not restart its WAL meanwhile, so the WAL would grow without a bound.
//
// Passive. Used only on the apply thread.
#pragma once

#include <cstdint>

#include "node/util/steady_time.h"

namespace parley::node {

class CopyPace {
 public:
  CopyPace(std::uint64_t state_bytes, SteadyTime now)
      : state_bytes_(state_bytes), last_step_(now), next_step_(now) {}

  // Returns the time of the next step, given the number of entries in the open SQLite transaction.
  [[nodiscard]] SteadyTime next_step(std::uint64_t uncommitted_entries) const;
  // Records that a step begins, and returns the number of pages that it should copy.
  [[nodiscard]] int begin_step(bool is_busy, std::uint64_t state_bytes, SteadyTime now);

 private:
  std::uint64_t state_bytes_;  // The size of the state, less any growth that no step has made up for yet.
  SteadyTime last_step_;
  SteadyTime next_step_;
};

}  // namespace parley::node
