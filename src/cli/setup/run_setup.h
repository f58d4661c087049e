// The sequence of `parley setup`: check, plan, install and complete. Used only on the main thread.
#pragma once

#include "cli/setup/reporter.h"
#include "cli/setup/summary.h"

namespace parley::cli::setup {

// Sets up this machine as `request` describes, and returns the summary to show. `machine` is the result of
// inspect_machine(). If this function returns an error whose `outcome` is Outcome::refused, the machine is as
// it was before, apart from any changes that are listed in the error's message.
[[nodiscard]] base::Result<Summary> run_setup(Request request, Machine machine, const Reporter& reporter);

}  // namespace parley::cli::setup
