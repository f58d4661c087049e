#include "operations/cluster/restore_guard.h"

#include <spdlog/spdlog.h>

#include "chat/model/cluster_record.h"

namespace parley::operations {

base::Result<bool> RestoreGuard::is_rehearsal(node::ReadMode mode) const {
  const auto mark = cluster_.read(chat::kRehearsalRecord, mode);
  if (!mark) {
    return std::unexpected(mark.error());
  }
  return !mark->value.empty();
}

base::Result<bool> RestoreGuard::confirm() {
  auto mark = cluster_.read(chat::kRehearsalRecord, node::ReadMode::linearizable);
  if (!mark) {
    return std::unexpected(mark.error());
  }
  if (mark->value.empty()) {
    return false;
  }
  mark->value.clear();
  const auto written = cluster_.write(*mark);
  // In a running cluster, only a confirmation changes the rehearsal record. So a conflict means that another
  // call has just confirmed the restore, which counts as success.
  if (!written && written.error().reason != kRecordChanged) {
    return std::unexpected(written.error());
  }
  spdlog::info("the restore is confirmed, so this cluster resumes backups and outgoing requests");
  return true;
}

}  // namespace parley::operations
