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

struct SeedRange {
  RunOptions options;        // Its `seed` is ignored.
  bool mixes_sizes = false;  // If true, each seed determines whether its cluster has 3 or 5 nodes.
  std::uint64_t first = 1;
  std::uint64_t last = 100;
  unsigned processes = 1;

  [[nodiscard]] RunOptions options_for(std::uint64_t seed) const;
};

struct SeedFailure {
  std::uint64_t seed = 0;
  std::string description;
};

struct RunTotals {
  // The failure with the lowest seed. Later seeds may not have been run.
  std::optional<SeedFailure> failure;
  // The number of seeds that have passed. The seeds of a child process are added to this number only after
  // all of them have passed.
  std::uint64_t seeds = 0;
  // The seed from which an interrupted run can continue. All lower seeds of the range have passed.
  std::uint64_t resume_seed = 0;
  std::uint64_t writes = 0;
  std::uint64_t reads = 0;
  std::uint64_t elections = 0;
  std::uint64_t states_compared = 0;
  std::uint64_t fault_count = 0;
  Duration virtual_time{0};
  Counts faults;
};

// Runs the seeds until one fails. `progress` is called repeatedly with the totals so far. `listener` receives
// the trace of every run.
[[nodiscard]] RunTotals run_seed_range(const SeedRange& seeds,
                                       const std::function<void(const RunTotals&)>& progress = {},
                                       const TraceListener& listener = {});

// Given the options of a failing run, searches by bisection for a low `max_faults` with which the run still
// fails. The result need not be the lowest such value, because a further fault can also hide a failure.
// Returns the run's own `max_faults` if the failure does not recur.
[[nodiscard]] std::uint64_t min_faults_to_fail(const RunOptions& failing);

[[nodiscard]] std::string_view name(PlantedBug bug);
[[nodiscard]] std::string planted_bug_names();
[[nodiscard]] std::optional<PlantedBug> planted_bug_named(std::string_view text);

}  // namespace parley::sim
