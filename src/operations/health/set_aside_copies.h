// Finds the copies of old data that a node keeps for its operator, and therefore never purges. Thread-safe.
#pragma once

#include <string>
#include <vector>

#include "base/ids.h"

namespace parley::operations {

// Returns sorted paths, relative to `data_folder`. The list is cut short so that it fits into a health
// report. It includes the marker file of any cluster other than `cluster_id` in the blobs' folder, because
// the node deletes no blobs while such a marker exists (see blobs::Store::claim()).
[[nodiscard]] std::vector<std::string> list_set_aside_copies(const std::string& data_folder,
                                                             const base::ClusterId& cluster_id);

}  // namespace parley::operations
