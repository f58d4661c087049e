// The sequence of `parley setup`: check, plan, install and complete. Used only on the main thread.
#pragma once

#include "cli/setup/reporter.h"
#include "cli/setup/summary.h"

namespace parley::cli::setup {

// `machine` is the result of inspect_machine(). An error with a refused outcome has left the machine
// unchanged.
[[nodiscard]] base::Result<Summary> run_setup(Request request, Machine machine, const Reporter& reporter);

}  // namespace parley::cli::setup
