// Everything that `parley setup` finds out before it changes anything. The calls block. Used only on the main
// thread.
#pragma once

#include "base/os/file_descriptor.h"
#include "cli/setup/plan.h"
#include "tls/certificate_authority.h"

namespace parley::cli::setup {

// Reads the settings, the data folder and the CA. Leaves the facts about the network empty.
[[nodiscard]] base::Result<Machine> inspect_machine(const Request& request);

// Checks that this user may set the machine up, and keeps a second `parley setup` out until the result is
// destroyed.
[[nodiscard]] base::Result<base::FileDescriptor> lock_machine(const Request& request);

// Adds the facts that depend on the chat's domain, which the operator may have been asked for meanwhile.
void inspect_network(const Request& request, Machine& machine);

// Fails if the node could not listen on one of its ports. The exception is the port that only redirects to
// https: if that is taken and no flag names it, the plan is changed to do without it.
[[nodiscard]] base::Result<void> check_ports(const Request& request, const Machine& machine, Plan& plan);

// Redeems the join line's token. Stores the shared settings in `request`, puts the address that leads to the
// inviter first in `machine`, and returns the cluster's CA. The same machine may repeat this for an hour.
[[nodiscard]] base::Result<tls::CertificateAuthority> contact_inviter(Request& request, Machine& machine);

// Returns a warning for each node in the `join` setting whose peer port this machine cannot reach.
[[nodiscard]] std::vector<Warning> check_members_reachable(const Plan& plan);

}  // namespace parley::cli::setup
