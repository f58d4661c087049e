// CopyPace throttles the copying of the state for a snapshot or a backup, which the Applier does in steps.
//
// No entry can be applied during a step. An idle node copies at full speed. While clients are writing (see
// WriteActivity), the steps are short and rate-limited, so that they delay few writes, and only briefly.
//
// The copy runs on the apply thread. On any other thread, the copy would have to keep one read snapshot open
// for its whole duration. SQLite could not restart its WAL meanwhile, so the WAL would grow without a bound.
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

  // Returns when the next step is due. A step forces the apply thread to commit its open SQLite transaction,
  // and frequent commits slow down a busy node. The busier the node is, the more entries that transaction
  // holds. So each of these `uncommitted_entries` postpones the step a little.
  [[nodiscard]] SteadyTime next_step(std::uint64_t uncommitted_entries) const;
  // Records that a step begins, and returns the number of pages that it should copy.
  [[nodiscard]] int begin_step(bool is_busy, std::uint64_t state_bytes, SteadyTime now);

 private:
  // The state's size, as far as the steps have accounted for it. When the state grows beyond this size, a
  // step copies additional pages to keep up, and adds their size to this value.
  std::uint64_t state_bytes_;
  SteadyTime last_step_;
  SteadyTime next_step_;
};

}  // namespace parley::node
