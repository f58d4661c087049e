// Helpers that all soak tests share: the number of rounds and the seed, progress output, and the final check.
// Use them only on the test's main thread.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include "tests/process/support/cluster.h"
#include "tests/soak/support/history_checker.h"
#include "tests/soak/support/mixed_workload.h"

namespace parley::testing {

struct SoakOptions {
  int rounds = 1;
  bool is_short = true;  // True if PARLEY_ROUNDS is not set, as in the regular tests.
  std::uint64_t seed = 0;
};

// Reads PARLEY_ROUNDS, which `./dev soak` sets, and PARLEY_SEED. The defaults are a short run of
// `short_rounds` rounds and a random seed. Prints the seed.
[[nodiscard]] SoakOptions soak_options(int short_rounds);

// Prints a line and flushes it, so that it appears at once.
template <class... Args>
void print_progress(fmt::format_string<Args...> text, Args&&... args) {
  fmt::print("{}\n", fmt::format(text, std::forward<Args>(args)...));
  std::fflush(stdout);
}

// Stops the workload and checks its history against the inboxes at `nodes`. An anomaly or workload error
// fails the test. After any failure, kills the nodes and copies data and logs to build/<preset>/kept/<name>.
[[nodiscard]] CheckResult finish_and_check(Cluster& cluster, MixedWorkload& workload,
                                           const std::vector<int>& nodes, const std::string& name);

}  // namespace parley::testing
