// What `parley setup` does once the node runs: it waits until the node is ready. If needed, it also confirms
// a restore, creates the first admin's invitation, and waits briefly for the public certificate.
//
// A failure earlier in the setup undoes the installation, but a failure in these steps does not. The cluster
// may already depend on the node, and each of these steps can be repeated. Used only on the main thread.
#pragma once

#include "cli/setup/reporter.h"
#include "cli/setup/summary.h"

namespace parley::cli::setup {

// Carries out the steps of `parley setup` that follow the node's start, and returns the summary to show to
// the operator. Every error has the outcome `unknown`, because the node stays installed and may still become
// ready.
[[nodiscard]] base::Result<Summary> complete_setup(const Request& request, const Machine& machine,
                                                   const Plan& plan, const Reporter& reporter);

}  // namespace parley::cli::setup
