// Finds the copies of old data that a node keeps for its operator, and therefore never purges. Thread-safe.
#pragma once

#include <string>
#include <vector>

#include "base/ids.h"

namespace parley::operations {

// Returns the sorted paths of the copies of old data, relative to `data_folder`. The list has at most 100
// entries, so that it fits into a health report.
//
// A marker file named `of-cluster-ID` records which cluster the blobs' folder belongs to. While that folder
// has another cluster's marker, the node deletes no blobs (see blobs::Store::claim()), so the folder can hold
// old data. The list therefore also includes each marker whose ID is not `cluster_id`.
[[nodiscard]] std::vector<std::string> list_set_aside_copies(const std::string& data_folder,
                                                             const base::ClusterId& cluster_id);

}  // namespace parley::operations
