// The rules that connect blobs with the cluster's membership (docs/protocol.md, rules 20 and 23).
#pragma once

#include <cstdint>
#include <map>

#include "base/error.h"
#include "blobs/ports.h"
#include "node/chat_node.h"

namespace parley::node {

[[nodiscard]] blobs::Members blob_members_of(const NodeStatus& status);

// An upload compares the voters from before it stored a chunk with those after the log noted the chunk. If
// they differ, the upload stores the chunk again: the copies may be on a minority of the new voters, and a
// new voter's catch-up may have run before the note.
using Voters = std::map<base::NodeId, base::Incarnation>;
[[nodiscard]] Voters voters_of(const NodeStatus& status);

enum class Departure : std::uint8_t {
  removal,      // the cluster shrinks, so a majority of the remaining voters must have all blobs
  replacement,  // a new node will fetch the blobs, so one other member with all of them is enough
};

// Fails with FILES_NOT_COPIED if giving up the disk of `leaving` could lose files. `reports` is the result of
// a survey that began after the operator's request.
[[nodiscard]] base::Result<void> check_files_survive(const blobs::Reports& reports, const NodeStatus& status,
                                                     base::NodeId leaving, Departure departure);

}  // namespace parley::node
