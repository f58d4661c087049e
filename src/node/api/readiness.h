// Decides whether a node is ready. A ready node can serve clients. An operator who restarts nodes one by one
// may restart the next node once the previous node is ready. /readyz and the gRPC health service report the
// result.
#pragma once

#include <string>
#include <vector>

#include "node/api/chat_node.h"

namespace parley::node {

// Returns true if this node is a voter and knows that its promotion, if it had one, is committed.
[[nodiscard]] bool is_confirmed_voter(const NodeStatus& status);

// Returns human-readable reasons why the node is not ready. The list is empty if the node is ready.
[[nodiscard]] std::vector<std::string> why_not_ready(const NodeStatus& status);

}  // namespace parley::node
