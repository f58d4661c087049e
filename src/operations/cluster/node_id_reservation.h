// Chooses the id of a node that is about to join, so that the operator does not have to.
#pragma once

#include "base/error.h"
#include "base/ids.h"
#include "operations/cluster/cluster_access.h"

namespace parley::operations {

// Returns an id that is higher than ClusterAccess::highest_node_id(), and than every id that an earlier call
// returned at any node. An id that is reserved and never used is skipped for good. Thread-safe, and
// blocks like the methods of ClusterAccess.
[[nodiscard]] base::Result<base::NodeId> reserve_node_id(ClusterAccess& cluster);

}  // namespace parley::operations
