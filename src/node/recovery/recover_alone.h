// Implements `parleyd --recover-alone`, which turns one surviving node into a new cluster after the majority
// is permanently lost (docs/protocol.md, rule 15). The new cluster has a new id, so it rejects the old
// members if they return. No other thread or process may use the data folder meanwhile.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <string>
#include <vector>

#include "chat/model/types.h"
#include "node/storage/data_folder.h"
#include "raft/policy/durable_positions.h"
#include "raft/types.h"

namespace parley::node {

// Describes what the recovery keeps, and what it is known to lose.
struct RecoverySummary {
  raft::Index last_index;               // The last entry of this node's log. The whole log is kept.
  std::int64_t last_write_unix_ms = 0;  // The wall time of the newest command.
  raft::Configuration members;          // The old cluster's configuration.
  // Members known to have stored entries beyond `last_index`. Those entries are lost.
  std::vector<raft::DurablePosition> members_ahead;
};

struct RecoverAloneOptions {
  std::string data_folder;
  base::NodeId id;
  std::string sqlite_vfs{};  // Empty selects SQLite's default VFS.
};

// Turns the node in the data folder into a new single-node cluster. Calls `report` before converting the
// data. The error is a message for the operator. The new cluster's positions start 2^32 after the node's last
// position, so that no position of the old cluster is reused for something else.
[[nodiscard]] std::expected<void, std::string> recover_alone(
    wal::FileSystem& files, const RecoverAloneOptions& options,
    const std::function<void(const RecoverySummary&)>& report);

}  // namespace parley::node
