// Inspects and empties a data folder from outside the node. The functions block the calling thread.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include "wal/file_system.h"

namespace parley::parleyd {

// Deletes the node's data in `path`, for --reset. Deletes nothing and returns an error if another process is
// using the folder, or if the folder contains a file that no node created. Such a file suggests that `path`
// is wrong, for example a user's home folder. Some harmless entries, such as lost+found, are ignored and
// kept.
[[nodiscard]] std::expected<void, std::string> empty_data_folder(wal::FileSystem& files,
                                                                 const std::string& path);

// Like empty_data_folder(), but moves the data into a new subfolder instead of deleting it. Returns that
// subfolder's path, or an empty string if there was no data.
[[nodiscard]] std::expected<std::string, std::string> set_data_folder_aside(wal::FileSystem& files,
                                                                            const std::string& path);

// Returns the file system's magic number from statfs(), or 0 if the call fails.
[[nodiscard]] std::uint64_t file_system_type(const std::string& path);

// Returns a warning if `type` is a file system that other machines can also mount, and nullopt otherwise. A
// node locks its data folder to keep other processes out. On such a file system, the mount options decide
// whether that lock also keeps out processes on other machines.
[[nodiscard]] std::optional<std::string> shared_folder_warning(const std::string& path, std::uint64_t type);

// Returns true if `name` is one of the files or folders that mark a removed node, a wipe or a restore.
[[nodiscard]] bool is_marker(const std::string& name);

}  // namespace parley::parleyd
