// The command line of parley_sim.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "sim/scenarios/seed_runner.h"

namespace parley::sim {

struct Arguments {
  SeedRange seeds;
  bool prints_trace = false;
};

// Parses `words` (argv without the program's name). If the program must not run, prints the help or the usage
// error, and returns the exit code.
[[nodiscard]] std::expected<Arguments, int> read_arguments(const std::vector<std::string>& words);

}  // namespace parley::sim
