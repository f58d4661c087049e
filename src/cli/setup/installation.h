// Carries out the Plan that `parley setup` has made for this machine (see plan.h), up to and including the
// start of the node. For a join, it also waits for the first contact with the cluster. Used only on the main
// thread.
#pragma once

#include <optional>

#include "cli/setup/plan.h"
#include "cli/setup/reporter.h"
#include "tls/certificate_authority.h"

namespace parley::cli::setup {

// Applies `plan` to the machine, and starts the node. `cluster_ca` is the CA that a joining machine has
// received. After a failure or Ctrl-C, this function tries to reverse its changes, and restarts the node if
// it was running before. The error's message then says whether the reversal succeeded. Even a successful
// reversal can leave some changes, such as a new owner of existing files, and the message names those.
[[nodiscard]] base::Result<void> install(const Request& request, const Machine& machine, const Plan& plan,
                                         const std::optional<tls::CertificateAuthority>& cluster_ca,
                                         const Reporter& reporter);

}  // namespace parley::cli::setup
