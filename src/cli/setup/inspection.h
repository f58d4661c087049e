// Everything that `parley setup` finds out before it changes anything. The functions are blocking. Used only
// on the main thread.
#pragma once

#include <array>

#include "base/os/file_descriptor.h"
#include "cli/setup/plan.h"
#include "tls/certificate_authority.h"

namespace parley::cli::setup {

// The name prefixes of the files that a node can leave in its data folder even without a log and a state:
// marker files, uploaded files, the search index, and parts or renamed copies of a state.
inline constexpr std::array kLeftoverPrefixes = {"removed", "joins",     "begin-anew", "restoring",
                                                 "blobs",   "search.db", "state"};

// Describes this machine from its settings, its data folder and its CA. The fields for the machine's
// addresses and the chat's domain stay empty until inspect_network() fills them.
[[nodiscard]] base::Result<Machine> inspect_machine(const Request& request);

// Checks that this user may set the machine up, and takes a lock that prevents a second `parley setup` from
// using the same settings folder. The lock is held until the returned file descriptor is closed.
[[nodiscard]] base::Result<base::FileDescriptor> lock_machine(const Request& request);

// Adds to `machine` its IP addresses and the facts that depend on the chat's domain. This is separate from
// inspect_machine(), because the command may have to ask the operator for the domain between the two calls.
void inspect_network(const Request& request, Machine& machine);

// Checks that this machine's node could listen on each port in `plan`. If the node is already running, the
// ports that it holds are skipped. If the redirect port is unavailable, and neither a flag nor the settings
// file names that port, this function turns the port off in `plan` and adds a warning. Any other unavailable
// port is an error.
[[nodiscard]] base::Result<void> check_ports(const Request& request, const Machine& machine, Plan& plan);

// Presents the join line's token to the inviting node, and returns the cluster's CA. The same machine may
// repeat the call until the token expires. The call also updates its arguments:
// - `request` receives the shared settings.
// - The local address from which this machine reaches the inviter becomes the first of `machine.addresses`.
[[nodiscard]] base::Result<tls::CertificateAuthority> contact_inviter(Request& request, Machine& machine);

// Returns a warning for each node in the `join` setting whose peer port this machine cannot reach.
[[nodiscard]] std::vector<Warning> check_members_reachable(const Plan& plan);

}  // namespace parley::cli::setup
