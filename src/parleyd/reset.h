// Implements --reset and --set-aside, the two ways to empty a data folder.
#pragma once

#include <expected>
#include <string>

#include "parleyd/options.h"
#include "wal/file_system.h"

namespace parley::parleyd {

// Deletes the node's data if another member is confirmed to hold a complete copy, and otherwise sets the data
// aside. Logs which of the two happened.
[[nodiscard]] std::expected<void, std::string> reset_data(wal::FileSystem& files, const Options& options);

// Runs --set-aside, prints the result, and returns the exit code.
[[nodiscard]] int set_data_aside(const Options& options);

}  // namespace parley::parleyd
