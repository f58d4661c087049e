// The rules that connect blobs with the cluster's membership (docs/protocol.md, rules 20 and 23).
#pragma once

#include <cstdint>

#include "base/error.h"
#include "blobs/environment.h"
#include "node/api/chat_node.h"

namespace parley::node {

[[nodiscard]] blobs::Members blob_members_of(const NodeStatus& status);

enum class NodeDeparture : std::uint8_t {
  removal,      // The cluster shrinks, so a majority of the remaining voters must have all blobs.
  replacement,  // A new node will fetch the blobs, so one other member with all of them is enough.
};

// Fails with FILES_NOT_COPIED if losing the disk of node `leaving` could lose files. `reports` holds the
// result of each member's comparison of its blobs with the state. Each comparison must have begun after the
// operator asked to remove or replace the node.
[[nodiscard]] base::Result<void> check_files_survive(const blobs::ScrubReports& reports,
                                                     const NodeStatus& status, base::NodeId leaving,
                                                     NodeDeparture departure);

}  // namespace parley::node
