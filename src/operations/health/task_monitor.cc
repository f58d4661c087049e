#include "operations/health/task_monitor.h"

#include <spdlog/spdlog.h>

#include "operations/cluster/restore_guard.h"

namespace parley::operations {

TaskSample TaskMonitor::sample() {
  auto certificate = sources_.public_certificate();
  auto backups = sources_.backups();
  const auto rotation = sources_.rotation();
  const auto is_rehearsal = RestoreGuard(cluster_).is_rehearsal();
  const std::scoped_lock lock(mutex_);
  newest_.public_certificate = std::move(certificate);
  if (backups) {
    newest_.backups = *std::move(backups);
  }
  if (rotation) {
    record_rotation(*rotation);
  }
  const bool was_rehearsal = newest_.is_restore_unconfirmed;
  newest_.is_restore_unconfirmed = is_rehearsal.value_or(was_rehearsal);
  if (newest_.is_restore_unconfirmed && !was_rehearsal) {
    spdlog::info(
        "this cluster was restored or recovered and counts as a rehearsal, so its backups and outgoing "
        "requests are paused; if it replaces the original cluster, run `parley cluster confirm-restore`");
  }
  return newest_;
}

// Copies the progress of a CA rotation into the newest sample. The rotation record holds no times, so the
// start time of a phase is the moment at which this node first sees that phase.
void TaskMonitor::record_rotation(const RotationStatus& rotation) {
  if (rotation.phase == RotationPhase::none || rotation.phase == RotationPhase::finished) {
    newest_.rotation.reset();
    return;
  }
  if (!newest_.rotation || rotation.phase != last_rotation_.phase ||
      rotation.fingerprint_hex != last_rotation_.fingerprint_hex) {
    newest_.rotation = health::RotationState{.phase_started_unix_s = cluster_.now_unix_s()};
  }
  last_rotation_ = rotation;
  newest_.rotation->waiting_for_nodes.clear();
  for (const base::NodeId node : rotation.waiting_for) {
    newest_.rotation->waiting_for_nodes.push_back(node.value());
  }
}

service::OperationsMetrics TaskMonitor::metrics() const {
  const std::scoped_lock lock(mutex_);
  service::OperationsMetrics metrics{.is_restore_unconfirmed = newest_.is_restore_unconfirmed,
                                     .is_ca_rotating = newest_.rotation.has_value()};
  if (const auto& backups = newest_.backups; backups && !backups->location.empty()) {
    metrics.backups = {.interval_s = static_cast<std::int64_t>(backups->interval_s),
                       .last_good_unix_s = backups->last_good_unix_s,
                       .has_last_attempt_failed = !backups->last_error.empty()};
  }
  if (const auto& certificate = newest_.public_certificate) {
    metrics.public_certificate = {.issued_unix_s = certificate->issued_unix_s.value_or(0),
                                  .expires_unix_s = certificate->expires_unix_s.value_or(0),
                                  .has_last_attempt_failed = !certificate->last_error.empty()};
  }
  return metrics;
}

std::chrono::milliseconds TaskMonitor::run_once(const std::stop_token& /*stop*/) {
  return sample().backups ? std::chrono::seconds(5) : std::chrono::seconds(1);
}

}  // namespace parley::operations
