// The data folder before the node opens it. Owned by: nobody. One thread.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include "wal/file_system.h"

namespace parley::parleyd {

// Removes what a node keeps in `path`, for --reset. A folder that another process works on, or that holds
// anything else, is left as it is, and the error names what: it may be somebody's home.
[[nodiscard]] std::expected<void, std::string> empty_data_folder(wal::FileSystem& files,
                                                                 const std::string& path);

// Empties the folder in the same way, but moves the data into a new subfolder. Returns that subfolder's path,
// or an empty string if there was no data.
[[nodiscard]] std::expected<std::string, std::string> set_data_folder_aside(wal::FileSystem& files,
                                                                            const std::string& path);

// The kind of file system, as statfs() tells it; 0: it does not.
[[nodiscard]] std::uint64_t file_system_type(const std::string& path);

// For a warning: other machines may have this folder, too, and it depends on the mount whether the node's
// lock reaches them. Nothing: it is this machine's own.
[[nodiscard]] std::optional<std::string> shared_folder_warning(const std::string& path, std::uint64_t type);

// Whether the folder has neither a log nor a note that its node is about to rejoin a cluster.
[[nodiscard]] bool is_unused_data_folder(const std::string& path);

}  // namespace parley::parleyd
