// A backup becomes a new cluster of one node, which others may join (docs/protocol.md, rule 15). Owned by:
// nobody. Nothing else may work on the folder.
#pragma once

#include <expected>
#include <string>

#include "backup/format.h"
#include "wal/file_system.h"

namespace parley::node {

// The error says for people why not. A folder with a node's data is never touched. The file is read once, so
// it may be a pipe.
[[nodiscard]] std::expected<backup::Contents, std::string> restore(wal::FileSystem& files,
                                                                   const std::string& backup_file,
                                                                   const std::string& data_folder,
                                                                   base::NodeId id);

}  // namespace parley::node
