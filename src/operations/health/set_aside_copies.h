// Finds the copies of old data that a node keeps for its operator, and therefore never purges. Thread-safe.
#pragma once

#include <string>
#include <vector>

#include "base/ids.h"

namespace parley::operations {

// Returns sorted paths, relative to `data_folder`. The list has at most 100 entries, so that it fits into a
// health report. It includes any `of-cluster-ID` file in the blobs' folder whose ID is not `cluster_id`,
// because the node deletes no blobs while such a file exists (see blobs::Store::claim()).
[[nodiscard]] std::vector<std::string> list_set_aside_copies(const std::string& data_folder,
                                                             const base::ClusterId& cluster_id);

}  // namespace parley::operations
