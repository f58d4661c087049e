// The rules that connect blobs with the cluster's membership (docs/protocol.md, rules 20 and 23).
#pragma once

#include <cstdint>
#include <map>

#include "base/error.h"
#include "blobs/environment.h"
#include "node/api/chat_node.h"

namespace parley::node {

[[nodiscard]] blobs::Members blob_members_of(const NodeStatus& status);

// The set of voters, with which an upload detects a change of membership. The upload compares the voters from
// before it stored a chunk with the voters after the log recorded the chunk as stored. If they differ, it
// stores the chunk again, because the copies may be on only a minority of the new voters, and a new voter's
// catch-up may have run before the log recorded the chunk.
using Voters = std::map<base::NodeId, base::Incarnation>;
[[nodiscard]] Voters voters_of(const NodeStatus& status);

enum class NodeDeparture : std::uint8_t {
  removal,      // The cluster shrinks, so a majority of the remaining voters must have all blobs.
  replacement,  // A new node will fetch the blobs, so one other member with all of them is enough.
};

// Fails with FILES_NOT_COPIED if losing the disk of node `leaving` could lose files. `reports` holds each
// member's comparison of its blobs with the state, which must have begun after the operator's request.
[[nodiscard]] base::Result<void> check_files_survive(const blobs::ScrubReports& reports,
                                                     const NodeStatus& status, base::NodeId leaving,
                                                     NodeDeparture departure);

}  // namespace parley::node
