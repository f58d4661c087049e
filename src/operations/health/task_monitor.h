// TaskMonitor reads the status of the background tasks that are listed in TaskSources. Health reports and
// metrics are built from that status. TaskMonitor is itself a background task: it samples the status every
// few seconds, so that a scrape of /metrics need not read the database.
//
// Thread-safe.
#pragma once

#include <functional>
#include <mutex>
#include <optional>

#include "health/task_diagnosis.h"
#include "operations/backups/backup_status.h"
#include "operations/ca_rotation/ca_rotation.h"
#include "operations/cluster/cluster_access.h"
#include "operations/cluster/task.h"
#include "operations/public_certificate/settings.h"
#include "service/operations_api.h"

namespace parley::operations {

// Each function returns a task's status from this node's own state, so it needs no majority.
struct TaskSources {
  std::function<std::optional<PublicCertificateStatus>()> public_certificate;  // Nullopt without ACME.
  std::function<base::Result<BackupStatus>()> backups;
  std::function<base::Result<RotationStatus>()> rotation;
};

struct TaskSample {
  std::optional<PublicCertificateStatus> public_certificate;
  std::optional<BackupStatus> backups;            // Empty if this node has not been able to read it yet.
  std::optional<health::RotationState> rotation;  // Empty unless a rotation is in progress.
  bool is_restore_unconfirmed = false;
};

class TaskMonitor final : public Task {
 public:
  TaskMonitor(ClusterAccess& cluster, TaskSources sources)
      : cluster_(cluster), sources_(std::move(sources)) {}

  // Reads the status of the other tasks, and returns the new sample. The call may block on the database. If a
  // read fails, the corresponding field of the sample keeps its previous value. The first sample that finds
  // the cluster to be a rehearsal also logs that fact.
  TaskSample sample();
  // Returns the metrics from the newest sample. Unlike sample(), it never blocks.
  [[nodiscard]] service::OperationsMetrics metrics() const;

  [[nodiscard]] std::chrono::milliseconds run_once(const std::stop_token& stop) override;

 private:
  void record_rotation(const RotationStatus& rotation);

  ClusterAccess& cluster_;
  const TaskSources sources_;
  mutable std::mutex mutex_;
  TaskSample newest_;             // Guarded by mutex_.
  RotationStatus last_rotation_;  // Guarded by mutex_.
};

}  // namespace parley::operations
