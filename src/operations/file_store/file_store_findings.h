// Turns the file storage record and the members' reports into findings for the operator.
#pragma once

#include <vector>

#include "health/finding.h"
#include "node/files/file_storage_record.h"
#include "operations/file_store/member_report.h"

namespace parley::operations {

// Returns the share of the chunks that the running move has copied, from 0 to 1. Chunks are copied in hash
// order and hashes are evenly distributed, so the last copied hash gives a good estimate.
[[nodiscard]] double copied_ratio(const node::FileStorageRecord& record);

// The first finding says where the files are. It is a warning while a move is running or waiting to begin.
[[nodiscard]] std::vector<health::Finding> diagnose_file_store(const node::FileStorageRecord& record,
                                                               const MemberReports& reports,
                                                               bool is_rehearsal);

}  // namespace parley::operations
