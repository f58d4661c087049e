// Measures how the deletion of an account with very many messages affects other accounts' sends. The nodes
// delete such an account in bounded steps (rule 9).
#pragma once

#include <chrono>
#include <cstddef>

#include "client/client.h"
#include "load/load_generator.h"

namespace parley::bench {

struct DeletionOptions {
  std::size_t messages = 0;              // How many messages the account receives first.
  std::chrono::seconds phase_length{0};  // How long to measure before, and again during, the deletion.
};

// Runs the measurement and prints the results. `client` must be logged in. On failure, prints an error to
// stderr and returns false.
[[nodiscard]] bool measure_deletion(const DeletionOptions& options, client::Client& client,
                                    load::LoadGenerator& load);

}  // namespace parley::bench
