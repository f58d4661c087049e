// Readiness says whether a node can serve people now, and whether an operator may go on to stop the next
// node. /readyz and gRPC's health service report it.
#pragma once

#include <string>
#include <vector>

#include "node/chat_node.h"

namespace parley::node {

// Whether this node is a voter and knows that its promotion, if it had one, is committed.
[[nodiscard]] bool is_confirmed_voter(const NodeStatus& status);

// Returns the reasons, as text for people. The list is empty if the node is ready.
[[nodiscard]] std::vector<std::string> why_not_ready(const NodeStatus& status);

}  // namespace parley::node
