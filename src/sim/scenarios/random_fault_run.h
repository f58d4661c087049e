// The simulator's main scenario: one seed of random faults, while clients write and read. It has three
// phases:
//   1. The nemesis injects faults. No progress is required, but no checker may find a violation.
//   2. A majority is healed and the other nodes are cut off in one or both directions. Every client must make
//      progress. Seeds that change the membership skip this phase.
//   3. All nodes are healed. The members must reach the same state, with every acknowledged message and file.
//      Some seeds run planned maintenance first (planned_maintenance.h).
//
// A run executes entirely on the calling thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "sim/environment/random.h"
#include "sim/faults/nemesis.h"

namespace parley::sim {

struct RunOptions {
  std::uint64_t seed = 1;
  std::uint32_t nodes = 3;
  // How long the nemesis injects faults, in virtual time. This is the first phase of the run.
  Duration fault_phase{6'000'000};
  // The nemesis stops after this many faults. Up to that point, the run is unaffected by the limit.
  std::uint64_t max_faults = UINT64_MAX;
  PlantedBug planted_bug = PlantedBug::none;
};

struct RunResult {
  std::optional<std::string> violation;
  std::uint64_t hash = 0;  // A fingerprint of the run. Equal options give equal hashes.
  std::uint64_t writes = 0;
  std::uint64_t reads = 0;
  std::uint64_t elections = 0;
  std::uint64_t states_compared = 0;
  std::uint64_t fault_count = 0;
  Counts faults;  // How often each kind of fault or notable event occurred.
  Duration virtual_time{0};
};

// Runs one seed. `listener` receives the trace, and does not influence the run.
[[nodiscard]] RunResult run_seed(const RunOptions& options, TraceListener listener = {});

}  // namespace parley::sim
