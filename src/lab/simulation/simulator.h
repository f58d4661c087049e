// The lab's simulator. It runs three replicas and two clients of any protocol in virtual time.
//
// A run has three parts. In the prologue the servers start and the users create their accounts. The steps of
// the schedule follow. The epilogue repairs all faults and makes the final reads (see RunRecord::steps).
//
// The result depends only on the arguments. Any number of threads may run simulations at the same time.
#pragma once

#include <cstdint>

#include "lab/protocol/protocol.h"
#include "lab/simulation/history.h"
#include "lab/simulation/run_record.h"
#include "lab/simulation/schedule.h"

namespace parley::lab {

enum class Detail : std::uint8_t { history_only, all_events };

struct SimulatedRun {
  History history;
  // The details of the run, for display. The simulator leaves `record.violations` empty, because the checkers
  // run afterwards. If the run was requested with Detail::history_only, only `record.stopped_in_step` is set.
  RunRecord record;
};

// Runs `schedule` under `protocol`. If the run makes no progress, the simulator stops it, and this function
// returns normally with `record.stopped_in_step` set. That can also happen in the prologue.
//
// Throws std::runtime_error if a request to create an account finishes with a failure in a run that has not
// been stopped. The accounts are created before any fault is injected. An exception that the protocol itself
// throws propagates to the caller. Either kind of exception means that the protocol has a bug.
[[nodiscard]] SimulatedRun simulate(const Protocol& protocol, const Schedule& schedule, Detail detail);

}  // namespace parley::lab
