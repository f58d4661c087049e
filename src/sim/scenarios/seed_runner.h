// Runs a range of seeds and minimizes failures. The seeds run in child processes, so that a failed assertion
// ends only the child and is reported as a failure of its seed. These functions fork, so call them only from
// a single-threaded process.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "sim/scenarios/random_fault_run.h"

namespace parley::sim {

struct ShippedSeeds {
  ShippedOptions options;    // Its `seed` is ignored.
  bool mixes_sizes = false;  // If true, each seed determines whether its cluster has 3 or 5 nodes.
  std::uint64_t first = 1;
  std::uint64_t last = 100;
  unsigned processes = 1;

  [[nodiscard]] ShippedOptions of(std::uint64_t seed) const;
};

struct ShippedFailure {
  std::uint64_t seed = 0;
  std::string what;
};

struct ShippedTotal {
  // The failure with the lowest seed. Later seeds may not have been run.
  std::optional<ShippedFailure> failure;
  std::uint64_t seeds = 0;  // The number of seeds that passed.
  std::uint64_t writes = 0;
  std::uint64_t reads = 0;
  std::uint64_t elections = 0;
  std::uint64_t states_compared = 0;
  std::uint64_t deeds = 0;
  Duration virtual_time{0};
  Counts faults;
};

// Runs the seeds until one fails. `progress` is called repeatedly with the totals so far. `listener` receives
// the trace of every run.
[[nodiscard]] ShippedTotal soak_shipped(const ShippedSeeds& seeds,
                                        const std::function<void(const ShippedTotal&)>& progress = {},
                                        const Listener& listener = {});

// Given the options of a failing run, finds by bisection the lowest `max_faults` with which the run still
// fails.
[[nodiscard]] std::uint64_t fewest_deeds(const ShippedOptions& failing);

[[nodiscard]] std::string_view name(ShippedPlant plant);
[[nodiscard]] std::string plant_names();
[[nodiscard]] std::optional<ShippedPlant> shipped_plant_named(std::string_view text);

}  // namespace parley::sim
