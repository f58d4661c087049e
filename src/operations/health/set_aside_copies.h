// Finds the copies of old data that a node keeps for its operator, and therefore never purges. Thread-safe.
#pragma once

#include <string>
#include <vector>

namespace parley::operations {

// Returns sorted paths, relative to `data_folder`. The list is cut short so that it fits into a health
// report.
[[nodiscard]] std::vector<std::string> list_set_aside_copies(const std::string& data_folder);

}  // namespace parley::operations
