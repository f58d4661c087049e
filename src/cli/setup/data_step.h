// The part of the plan that protects what is on the machine: it decides whether the data and the CA are kept,
// created or set aside. Thread-safe.
#pragma once

#include "cli/setup/plan.h"

namespace parley::cli::setup {

// Decides whether the machine's data and CA are kept, created or set aside, and returns a Plan with those
// decisions. The plan's settings are filled in later. Fails if the request conflicts with the existing data
// or CA and does not ask to start over.
[[nodiscard]] base::Result<Plan> plan_data_and_ca(const Request& request, const Machine& machine);

// Returns a sentence for a refusal, without the final period, that says what adding --start-over to `request`
// would do.
[[nodiscard]] std::string advice_on_starting_over(const Request& request);

}  // namespace parley::cli::setup
