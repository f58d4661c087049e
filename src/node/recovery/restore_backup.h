// Restores a backup as a new cluster of one node, which other nodes can then join (docs/protocol.md, rule
// 15). No other thread or process may use the data folder meanwhile.
#pragma once

#include <expected>
#include <functional>
#include <string>

#include "backup/backup_format.h"
#include "wal/file_system.h"

namespace parley::node {

struct BackupReader {
  std::string name;  // Identifies the backup in error messages.
  // Passes the whole backup to the sink, as backup::unpack_file() does. It is called at most once.
  std::function<std::expected<backup::Contents, std::string>(const backup::Unpacker::Sink&)> read;
};

// Reads a backup from `reader`, and restores it into `data_folder` as the node `id`. Fails without changing
// anything if the folder already holds a node's data. The error is a message for the operator.
[[nodiscard]] std::expected<backup::Contents, std::string> restore_backup(wal::FileSystem& files,
                                                                          const BackupReader& reader,
                                                                          const std::string& data_folder,
                                                                          base::NodeId id);

// Restores a backup file. The file is read only once, so it may be a pipe.
[[nodiscard]] std::expected<backup::Contents, std::string> restore_backup(wal::FileSystem& files,
                                                                          const std::string& backup_file,
                                                                          const std::string& data_folder,
                                                                          base::NodeId id);

}  // namespace parley::node
