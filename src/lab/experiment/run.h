// Simulates a protocol under a schedule (a list of requests and faults), and checks the promises (the
// correctness properties defined in checkers/checkers.h). The result depends only on the arguments. Any
// number of threads may run simulations at the same time.
#pragma once

#include <vector>

#include "lab/experiment/availability_and_cost.h"
#include "lab/protocol/protocol.h"
#include "lab/simulation/run_record.h"
#include "lab/simulation/schedule.h"

namespace parley::lab {

[[nodiscard]] RunRecord record_run(const Protocol& protocol, const Schedule& schedule);

struct RunVerdict {
  std::vector<Promise> broken;  // In the order of kAllPromises.
  bool was_stopped = false;     // True if the simulator cut the run short (see RunRecord::stopped_in_step).
  Availability sends;
  // Excludes the reads that the simulator adds after the schedule's last step to check the result.
  Availability reads;

  [[nodiscard]] bool breaks(Promise promise) const;
  // Returns true if the run reached its end and broke no promise.
  [[nodiscard]] bool is_clean() const { return broken.empty() && !was_stopped; }
};

// Simulates the same run as record_run(), but is faster because it records no events.
[[nodiscard]] RunVerdict judge_run(const Protocol& protocol, const Schedule& schedule);

}  // namespace parley::lab
