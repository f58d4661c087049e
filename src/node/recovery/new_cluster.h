// The last step of both `--recover-alone` and `--restore`: turning a data folder into a new cluster of one
// node (docs/protocol.md, rule 15). No other thread or process may use the folder meanwhile.
#pragma once

#include <expected>
#include <string>

#include "node/storage/data_folder.h"

namespace parley::node {

// Returns the options for opening the state file that will replace the current one in the data folder at
// `path`. The new file has a different name, and a node ignores it until the node's log refers to that name.
[[nodiscard]] chat::StateOptions next_state_options(const DataFolder& folder, const std::string& path);

// Makes the folder a new cluster whose only member is this node. The cluster's state is the file given by
// next_state_options(), which must be complete and closed.
[[nodiscard]] std::expected<void, std::string> become_new_cluster(wal::FileSystem& files, DataFolder& folder,
                                                                  const std::string& path, base::NodeId id);

}  // namespace parley::node
