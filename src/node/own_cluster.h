// The last step of a survivor and of a restore (docs/protocol.md, rule 15). Private to node. Owned by:
// nobody. Nothing else may work on the folder.
#pragma once

#include <expected>
#include <string>

#include "node/node_folder.h"

namespace parley::node {

// A new file for a state in the folder, which no start uses unless the log names it.
[[nodiscard]] chat::StateOptions next_state(const OpenedFolder& folder, const std::string& path);

// The folder becomes that of a new cluster of this node alone, with what is in next_state(): whole, and
// closed.
[[nodiscard]] std::expected<void, std::string> become_own_cluster(wal::FileSystem& files,
                                                                  OpenedFolder& folder,
                                                                  const std::string& path, base::NodeId id);

}  // namespace parley::node
