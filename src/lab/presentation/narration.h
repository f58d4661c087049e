// Describes a simulated run in plain sentences. The sentences are derived only from the schedule and the
// run's record, so they are true for any protocol. The functions have no state, so any thread may call them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lab/simulation/run_record.h"
#include "lab/simulation/schedule.h"

namespace parley::lab {

// The description of one step. Each field holds zero or more whole sentences, which contain the users' texts
// unescaped.
struct StepNarration {
  std::string action;      // What the schedule does, such as "Server 3 crashes."
  std::string result;      // What the protocol does in response. Never empty.
  std::string violations;  // The promises that are broken during this step.
};

// Returns one narration for each step of the schedule, followed by one for the epilogue, in which the
// simulator repairs all faults and makes the final reads.
[[nodiscard]] std::vector<StepNarration> narrate(const Schedule& schedule, const RunRecord& record);

// Returns what went wrong, such as "An acknowledged message is lost", without a full stop.
[[nodiscard]] std::string_view violation_headline(Promise promise);

}  // namespace parley::lab
