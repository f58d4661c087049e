#include "lab/experiment/run.h"

#include <algorithm>
#include <utility>

#include "lab/checkers/checkers.h"
#include "lab/simulation/simulator.h"

namespace parley::lab {

RunRecord record_run(const Protocol& protocol, const Schedule& schedule) {
  SimulatedRun run = simulate(protocol, schedule, Detail::all_events);
  run.record.violations = check_promises(run.history, run.record.events);
  return std::move(run.record);
}

bool RunVerdict::breaks(Promise promise) const { return std::ranges::find(broken, promise) != broken.end(); }

RunVerdict judge_run(const Protocol& protocol, const Schedule& schedule) {
  const SimulatedRun run = simulate(protocol, schedule, Detail::history_only);
  RunVerdict verdict{.was_stopped = run.record.stopped_in_step.has_value()};
  for (const Violation& violation : check_promises(run.history)) {
    verdict.broken.push_back(violation.promise);
  }
  for (const Operation& operation : run.history.operations) {
    if (operation.is_final_read) {
      continue;
    }
    (operation.sent_text ? verdict.sends : verdict.reads) +=
        {.requests = 1, .answered = operation.succeeded ? 1U : 0U};
  }
  return verdict;
}

}  // namespace parley::lab
