// Waits until the node on this machine is in contact with its cluster's leader, and explains a delay to the
// operator. The calls block. Used only on the main thread.
#pragma once

#include <functional>

#include "cli/setup/local_node.h"
#include "cli/setup/reporter.h"

namespace parley::cli::setup {

// Updates `state` from the node, or leaves it unchanged if the node does not respond. Returns false if the
// node has exited.
[[nodiscard]] bool refresh_node_state(const Machine& machine, const std::stop_token& stop, NodeState& state);

// Polls the node until its state satisfies `is_in_contact`, and returns that state. Fails if the node exits,
// the operator interrupts the command, or the time limit passes. For a join, --wait sets that limit.
[[nodiscard]] base::Result<NodeState> wait_for_leader_contact(
    const Request& request, const Machine& machine, const Plan& plan, const Reporter& reporter,
    const std::function<bool(const NodeState&)>& is_in_contact);

}  // namespace parley::cli::setup
