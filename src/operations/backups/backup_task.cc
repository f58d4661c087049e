#include "operations/backups/backup_task.h"

#include <sodium.h>
#include <spdlog/spdlog.h>

#include <atomic>
#include <future>
#include <utility>

#include "base/threads/thread_priority.h"
#include "health/task_diagnosis.h"
#include "operations/backups/backup_attempt.h"
#include "operations/backups/backup_schedule.h"
#include "operations/cluster/restore_guard.h"

namespace parley::operations {
namespace {

constexpr std::chrono::milliseconds kBackupPollInterval = std::chrono::seconds(1);
// Hashing and encrypting must not delay consensus on a machine with few cores.
constexpr int kBackupNiceness = 10;
constexpr const char* kAbandonedBackupError = "the node stopped or lost contact during the backup";

bool is_fit_for_backup(const node::NodeStatus& status) {
  return status.writable && status.trouble.empty() && status.blob_state == node::BlobState::current;
}

}  // namespace

class BackupTask::Scheduler {
 public:
  Scheduler(std::optional<BackupSettings> settings, ClusterAccess& cluster, outbound::Sender& sender,
            BackupSourceFactory open_source, std::chrono::milliseconds renewal_interval)
      : settings_(std::move(settings)),
        cluster_(cluster),
        sender_(sender),
        open_source_(std::move(open_source)),
        renewal_interval_(renewal_interval) {}

  std::chrono::milliseconds run_once(const std::stop_token& stop) {
    if (!settings_) {
      return std::chrono::hours(24);
    }
    if (unreported_) {
      report_result();
    } else if (const auto stored = load(node::ReadMode::stale)) {
      const BackupLease& lease = stored->record.lease;
      if (lease.holder.is_none()) {
        claim_if_due(*stored, stop);
      } else if (lease.token == unconfirmed_token_) {
        work_under_lease(stored->record, stop);
      } else {
        end_if_abandoned(*stored);
      }
    }
    return kBackupPollInterval;
  }

  base::Result<BackupStatus> status(node::ReadMode mode) {
    const auto stored = load(mode);
    if (!stored) {
      return std::unexpected(stored.error());
    }
    const BackupRecord& record = stored->record;
    const std::int64_t now_unix_s = cluster_.now_unix_s();
    BackupStatus status{.scheduled_since_unix_s = record.since_unix_s,
                        .last_good_written_bytes = record.last_good_written_bytes,
                        .warning = record.warning,
                        .last_error = record.last_error,
                        .finished_attempts = record.finished_attempts};
    for (const RecordedPlace& recorded : record.places) {
      status.places.push_back(recorded.place);
    }
    if (!status.places.empty()) {
      status.last_good_name = status.places.front().newest_name;
      status.last_good_unix_s = status.places.front().newest_unix_s;
      status.last_good_node = status.places.front().node;
    }
    if (now_unix_s - record.lease.renewed_unix_s <= kBackupLease_s) {
      status.running_node = record.lease.holder;
    }
    if (is_waiting_for_upgrade_) {
      status.last_error = health::kBackupsWaitForUpgrade;
    }
    if (settings_) {
      status.location = recordable_text(settings_->repository.location);
      status.interval_s = static_cast<std::uint64_t>(interval_s());
      status.is_encrypted = !settings_->repository.key_file.empty();
      status.next_unix_s = next_attempt_unix_s(record, interval_s(), now_unix_s);
    }
    return status;
  }

  base::Result<std::uint64_t> request_backup() {
    if (!settings_) {
      return std::unexpected(base::refused(
          base::Code::failed_precondition, "NO_BACKUP_LOCATION",
          "This node has no place for backups. Set backup-to in its settings, and restart the node."));
    }
    const auto is_rehearsal = RestoreGuard(cluster_).is_rehearsal(node::ReadMode::linearizable);
    if (!is_rehearsal || *is_rehearsal) {
      return std::unexpected(!is_rehearsal
                                 ? is_rehearsal.error()
                                 : base::refused(base::Code::failed_precondition, "RESTORE_UNCONFIRMED",
                                                 "This cluster was restored, and makes no backups until "
                                                 "you run parley cluster confirm-restore."));
    }
    std::uint64_t attempt = 0;
    const auto updated = update([&](BackupRecord& record) {
      // A backup that is already running may lack the newest writes, so it does not satisfy the request. In
      // that case, request the backup attempt that follows it.
      attempt = record.finished_attempts + (record.lease.holder.is_none() ? 1 : 2);
      record.requested_attempt = attempt;
      record.requested_at = cluster_.status().self;
      return true;
    });
    return updated ? base::Result<std::uint64_t>(attempt) : std::unexpected(updated.error());
  }

 private:
  struct StoredRecord {
    BackupRecord record;
    base::Position version;
  };
  struct FinishedAttempt {
    std::uint64_t token = 0;
    BackupAttemptResult result;
  };

  [[nodiscard]] std::int64_t interval_s() const { return settings_->interval.count(); }

  base::Result<StoredRecord> load(node::ReadMode mode) {
    const auto stored = cluster_.read(kBackupRecordName, mode);
    if (!stored) {
      return std::unexpected(stored.error());
    }
    BackupRecord record = decode_backup_record(stored->value);
    adopt_record(record, cluster_.status().cluster_id);
    return StoredRecord{std::move(record), stored->version};
  }

  base::Result<base::Position> store(const StoredRecord& stored) {
    return cluster_.write(
        {std::string(kBackupRecordName), encode_backup_record(stored.record), stored.version});
  }

  // Applies `change` to the newest record. Returns false, and writes nothing, if `change` returns false.
  base::Result<bool> update(const std::function<bool(BackupRecord&)>& change) {
    constexpr int kMaxConflicts = 10;
    for (int conflicts = 0;; ++conflicts) {
      auto stored = load(node::ReadMode::linearizable);
      if (!stored || !change(stored->record)) {
        return stored ? base::Result<bool>(false) : std::unexpected(stored.error());
      }
      const auto written = store(*stored);
      if (written || written.error().reason != kRecordChanged || conflicts == kMaxConflicts) {
        return written ? base::Result<bool>(true) : std::unexpected(written.error());
      }
    }
  }

  // Returns for how many seconds this node has seen the backup record unchanged at `version`. Each renewal of
  // the backup lease creates a new version, so a record that stays unchanged for long means that the lease
  // has expired. The renewal time in the record is not used, so the holder's clock need not agree with this
  // node's.
  std::int64_t waited_on(base::Position version) {
    const std::int64_t now_unix_s = cluster_.now_unix_s();
    if (std::exchange(watched_version_, version) != version || now_unix_s < watched_since_unix_s_) {
      watched_since_unix_s_ = now_unix_s;
    }
    return now_unix_s - watched_since_unix_s_;
  }

  // Returns true if this node made the last good backup and its `backup-to` has changed since, which makes a
  // backup due at once. Returns false after a failed backup attempt, so that the retry delay applies.
  [[nodiscard]] bool has_location_changed(const BackupRecord& record, base::NodeId self) const {
    return record.failures == 0 && !record.places.empty() && record.places.front().place.node == self &&
           record.places.front().place.location != recordable_text(settings_->repository.location);
  }

  void claim_if_due(StoredRecord stored, const std::stop_token& stop) {
    BackupRecord& record = stored.record;
    const node::NodeStatus status = cluster_.status();
    const std::int64_t now_unix_s = cluster_.now_unix_s();
    const bool is_due = next_attempt_unix_s(record, interval_s(), now_unix_s) <= now_unix_s ||
                        has_location_changed(record, status.self);
    // If no backup is due any more, another node has made it, so stop reporting a wait for the upgrade.
    is_waiting_for_upgrade_ = is_waiting_for_upgrade_ && is_due;
    if (!is_due || !is_fit_for_backup(status) || !RestoreGuard(cluster_).may_act()) {
      watched_version_.reset();
      return;
    }
    if (waited_on(stored.version) < claim_delay_s(record, status, interval_s())) {
      return;
    }
    record.lease = {.holder = status.self, .renewed_unix_s = now_unix_s};
    randombytes_buf(&record.lease.token, sizeof(record.lease.token));
    record.since_unix_s = record.since_unix_s == 0 ? now_unix_s : record.since_unix_s;
    unconfirmed_token_ = record.lease.token;
    const auto written = store(stored);
    is_waiting_for_upgrade_ = !written && written.error().reason == "UPGRADE_UNFINISHED";
    if (written) {
      work_under_lease(record, stop);
    }
  }

  void end_if_abandoned(StoredRecord stored) {
    is_waiting_for_upgrade_ = false;
    const base::NodeId holder = stored.record.lease.holder;
    // The backup is abandoned if its lease has expired, or if this node is the holder. This node is not
    // making a backup now, so a backup lease in its name is left over, for example from before a restart.
    if (holder == cluster_.status().self || waited_on(stored.version) > kBackupLease_s) {
      record_failure(stored.record, kAbandonedBackupError, cluster_.now_unix_s());
      if (store(stored)) {
        spdlog::warn("the backup on node {} did not finish, and will be tried again", holder.value());
      }
    }
  }

  // Makes the backup on another thread. Meanwhile this thread renews the node's BackupLease, so that no other
  // node takes over the backup.
  void work_under_lease(const BackupRecord& claimed, const std::stop_token& stop) {
    unconfirmed_token_.reset();
    std::stop_source cancel;
    const std::stop_callback cancel_on_stop(stop, [&cancel] { cancel.request_stop(); });
    const BackupAttempt attempt{*settings_, sender_, open_source_, [this] { return cluster_.now_unix_s(); },
                                claimed};
    auto running = std::async(std::launch::async, [&] {
      base::lower_thread_priority(kBackupNiceness);
      return run_backup_attempt(attempt, cancel.get_token());
    });
    std::int64_t renewed_unix_s = cluster_.now_unix_s();
    while (running.wait_for(renewal_interval_) != std::future_status::ready) {
      const std::int64_t now_unix_s = cluster_.now_unix_s();
      const auto is_renewed = update([&](BackupRecord& record) {
        record.lease.renewed_unix_s = now_unix_s;
        return record.lease.token == claimed.lease.token;
      });
      if (is_renewed.value_or(false)) {
        renewed_unix_s = now_unix_s;
      } else if (is_renewed || now_unix_s - renewed_unix_s > kBackupLease_s) {
        cancel.request_stop();  // Stop: this node has lost the backup lease, or may lose it at any moment.
      }
    }
    BackupAttemptResult result = running.get();
    if (!result && cancel.stop_requested()) {
      result = std::unexpected(kAbandonedBackupError);
    }
    if (!result || !result->warning.empty()) {
      spdlog::warn("{}: {}", result ? "the backup has a problem" : "the backup failed",
                   result ? result->warning : result.error());
    }
    unreported_ = {claimed.lease.token, std::move(result)};
    report_result();
  }

  void report_result() {
    const auto reported = update([this](BackupRecord& record) {
      if (record.lease.token != unreported_->token) {
        return false;
      }
      if (const BackupAttemptResult& result = unreported_->result) {
        record_success(record, *result, interval_s());
      } else {
        record_failure(record, result.error(), cluster_.now_unix_s());
      }
      return true;
    });
    if (reported) {
      unreported_.reset();
    }
  }

  const std::optional<BackupSettings> settings_;
  ClusterAccess& cluster_;
  outbound::Sender& sender_;
  const BackupSourceFactory open_source_;
  const std::chrono::milliseconds renewal_interval_;
  std::atomic<bool> is_waiting_for_upgrade_{false};
  // The following fields are used only by run_once().
  std::optional<base::Position> watched_version_;
  std::int64_t watched_since_unix_s_ = 0;
  // A node takes the backup lease by writing a random BackupLease::token to the backup record. That write can
  // return an error and still take effect. This field keeps the token of this node's last such write until
  // the backup starts. If the token later appears in the backup record, this node holds the lease and starts
  // the backup.
  std::optional<std::uint64_t> unconfirmed_token_;
  std::optional<FinishedAttempt> unreported_;  // A result that could not be written to the record yet.
};

BackupTask::BackupTask(std::optional<BackupSettings> settings, ClusterAccess& cluster,
                       outbound::Sender& sender, BackupSourceFactory open_source,
                       std::chrono::milliseconds renewal_interval)
    : scheduler_(std::make_unique<Scheduler>(std::move(settings), cluster, sender, std::move(open_source),
                                             renewal_interval)) {}

BackupTask::~BackupTask() = default;

std::chrono::milliseconds BackupTask::run_once(const std::stop_token& stop) {
  return scheduler_->run_once(stop);
}

base::Result<BackupStatus> BackupTask::status(node::ReadMode mode) { return scheduler_->status(mode); }

base::Result<std::uint64_t> BackupTask::request_backup() { return scheduler_->request_backup(); }

}  // namespace parley::operations
