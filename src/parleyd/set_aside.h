// Moves a node's data into a new subfolder of its data folder instead of deleting it.
#pragma once

#include <expected>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "wal/file_system.h"

namespace parley::parleyd {

inline constexpr std::string_view kSetAsidePrefix = "set-aside-";

// Creates a new folder inside `data_folder`, and moves `entries` into it in the given order. The entries are
// paths below `data_folder`. Returns the new folder, which can be used as --data. The data folder itself
// stays in place, because it may be a mount point. Blobs on a separate disk stay on that disk, and the new
// folder links to them. After an error, the entries that were already moved are moved back.
[[nodiscard]] std::expected<std::filesystem::path, std::string> move_aside(
    wal::FileSystem& files, const std::filesystem::path& data_folder,
    const std::vector<std::filesystem::path>& entries);

}  // namespace parley::parleyd
