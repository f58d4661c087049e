// The simulator's main scenario: one seed of random faults, while clients write and read. It has three
// phases:
//   1. The nemesis injects faults. No progress is required, but no checker may find a violation.
//   2. A majority is healed while the other nodes stay broken, and every client must make progress. Seeds
//   that
//      change the membership skip this phase.
//   3. All nodes are healed. They must reach the same state, with every acknowledged message and file.
//
// A run executes entirely on the calling thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "sim/environment/random.h"
#include "sim/faults/nemesis.h"

namespace parley::sim {

struct ShippedOptions {
  std::uint64_t seed = 1;
  std::uint32_t nodes = 3;
  Duration trouble{6'000'000};  // The length of phase 1, in virtual time.
  // The nemesis stops after this many faults. Up to that point, the run is unaffected by the limit.
  std::uint64_t most_deeds = UINT64_MAX;
  ShippedPlant plant = ShippedPlant::none;
};

struct ShippedResult {
  std::optional<std::string> violation;
  std::uint64_t hash = 0;  // A fingerprint of the run. Equal options give equal hashes.
  std::uint64_t writes = 0;
  std::uint64_t reads = 0;
  std::uint64_t elections = 0;
  std::uint64_t states_compared = 0;
  std::uint64_t deeds = 0;
  Counts faults;  // How often each kind of fault or notable event occurred.
  Duration virtual_time{0};
};

// Runs one seed. `listener` receives the trace, and does not influence the run.
[[nodiscard]] ShippedResult run_shipped(const ShippedOptions& options, Listener listener = {});

}  // namespace parley::sim
