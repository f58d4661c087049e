// The part of the plan that protects what is on the machine: it decides whether the data and the CA are kept,
// created or set aside. Thread-safe.
#pragma once

#include "cli/setup/plan.h"

namespace parley::cli::setup {

// Returns a plan without settings. Fails if the request conflicts with the machine's data or CA, and does not
// ask to start over.
[[nodiscard]] base::Result<Plan> plan_data_and_ca(const Request& request, const Machine& machine);

}  // namespace parley::cli::setup
