#include "node/snapshot/snapshot_manager.h"

#include <chrono>
#include <utility>

#include "node/storage/snapshot_files.h"

namespace parley::node {
namespace {

constexpr std::chrono::milliseconds kCompactionInterval{1000};
constexpr raft::Index kFirstEntry{1};

}  // namespace

SnapshotManager::SnapshotManager(RaftLog& log, SnapshotPorts& ports, const ApplyProgress& progress,
                                 LogRetention retention, std::string state_file, std::uint64_t first_id)
    : log_(log),
      ports_(ports),
      progress_(progress),
      compactor_(retention),
      sender_(ports, first_id),
      receiver_(ports, [this] { return newest_file_ = next_state_file(newest_file_); }),
      state_file_(std::move(state_file)),
      newest_file_(state_file_) {}

std::optional<raft::CompactionPoint> SnapshotManager::point_at(raft::Index index,
                                                               const raft::BootstrapRecord& bootstrap) const {
  const raft::Core& core = log_.core();
  const auto term = core.term_at(index);
  // There is no check against the commit index. An entry that the state has applied is committed, even if
  // Raft has not learned that since the restart.
  if (index.is_none() || !term) {
    return std::nullopt;
  }
  return raft::CompactionPoint{.index = index,
                               .term = *term,
                               .configuration = core.configuration_at(index),
                               .founding = bootstrap,
                               .state_file = state_file_};
}

void SnapshotManager::tick(const std::optional<raft::BootstrapRecord>& bootstrap, bool may_compact,
                           bool can_leader_send, SteadyTime now) {
  may_compact_ = may_compact;
  sender_.tick(now);
  receiver_.tick(now);
  try_install_replacement();
  const auto leader = log_.core().leader();
  // An uncompacted log can rebuild a missing state, but a state that exists and is unusable still needs a
  // snapshot. Only a compaction point can record a new state file, so the log will then be compacted up to
  // entry 1. That requires entry 1 to have been applied.
  const bool is_uncompacted = log_.core().compaction().index.is_none();
  const bool may_request =
      can_leader_send &&
      (!is_uncompacted || (bootstrap && progress_.applied.load(std::memory_order_acquire) > 0));
  if (apply_health_.needs_snapshot && !pending_switch_ && !replacement_ && may_request && leader &&
      *leader != log_.core().config().self) {
    receiver_.request_snapshot(*leader, is_uncompacted ? kFirstEntry : log_.core().compaction().index, now);
  }
  if (bootstrap && may_compact && now >= next_compaction_ && !pending_switch_ && !replacement_) {
    next_compaction_ = now + kCompactionInterval;
    compact(*bootstrap);
  }
}

// The disk thread and Raft learn of the compaction in the same loop iteration. Raft therefore never offers an
// entry that is being deleted, and forgets its pending disk reads of such entries.
void SnapshotManager::compact(const raft::BootstrapRecord& bootstrap) {
  const raft::Index applied(progress_.applied.load(std::memory_order_acquire));
  const raft::Index synced(std::min(progress_.synced.load(std::memory_order_acquire), applied.value()));
  log_.on_applied(applied);  // The apply thread may have advanced since Raft was last updated.
  const auto hold = sender_.log_hold();
  const auto index = compactor_.choose_compaction_index(
      log_.core(), synced, hold,
      [this](std::uint64_t size_bytes) { return ports_.compaction_limit_keeping(size_bytes); });
  const auto point = index ? point_at(*index, bootstrap) : std::nullopt;
  if (point && ports_.compact(*point)) {
    log_.on_compacted(*point);
  }
}

void SnapshotManager::on_copied(const StateCopied& copied, const raft::BootstrapRecord& bootstrap,
                                SteadyTime now) {
  auto point = point_at(copied.position, bootstrap);
  if (point) {
    point->state_file.clear();  // The receiver chooses its own file name.
  }
  sender_.on_copied(copied, std::move(point), now);
}

void SnapshotManager::delete_file(const std::string& file) {
  // If the job queue is full, the file stays until the next start deletes it.
  SnapshotJob job = DeleteStateFile{file};
  [[maybe_unused]] const bool queued = ports_.submit_snapshot_job(job);
}

// Deletes or quarantines the replaced state file. Readers that have it open can finish, and reopen the new
// file soon afterwards.
void SnapshotManager::retire_replaced_file() {
  const std::string file = replaced_file_.empty() ? std::string(kInitialStateFile) : replaced_file_;
  if (!quarantines_replaced_) {
    delete_file(file);
    return;
  }
  SnapshotJob job = QuarantineStateFile{file};
  [[maybe_unused]] const bool queued = ports_.submit_snapshot_job(job);
}

void SnapshotManager::begin_switch(const std::string& file, raft::Index position) {
  replaced_file_ = std::exchange(state_file_, file);
  pending_switch_ = StateSwitch{.file = file, .position = position};
  quarantines_replaced_ = apply_health_.is_diverged;
  // Otherwise tick() would request another snapshot before the apply thread has opened this one.
  apply_health_ = {};
}

bool SnapshotManager::install_snapshot(const SnapshotFinalized& finalized) {
  receiver_.on_finalized();
  raft::CompactionPoint point = finalized.job.point;
  last_received_index_ = point.index;
  point.state_file = finalized.job.file;
  // While compaction is not allowed, an uncompacted log must keep all its entries. It gets missing entries by
  // normal replication instead, unless the leader no longer has them.
  const bool must_stay_uncompacted = !may_compact_ && !std::exchange(is_requested_by_raft_, false) &&
                                     log_.core().compaction().index.is_none();
  if (!pending_switch_ && !must_stay_uncompacted && log_.install_snapshot(point)) {
    begin_switch(point.state_file, point.index);
    return true;
  }
  // The snapshot was not installed through Raft, but it can still replace an unusable state if the log has
  // all entries after it.
  if (apply_health_.needs_snapshot && !pending_switch_ && point.index >= log_.core().compaction().index) {
    replacement_ = std::move(point);
    try_install_replacement();
  } else {
    delete_file(point.state_file);
  }
  return false;
}

// Switches to the replacement state once this node's log has stored every entry that the replacement
// contains. A state must never be ahead of its log (rule 3).
void SnapshotManager::try_install_replacement() {
  if (!replacement_ || pending_switch_ || replacement_->index > log_.core().stored_index()) {
    return;
  }
  raft::CompactionPoint log_start = log_.core().compaction();
  const bool is_uncompacted = log_start.index.is_none();
  if (is_uncompacted) {
    log_start = point_at(kFirstEntry, replacement_->founding).value_or(log_start);
  }
  log_start.state_file = replacement_->state_file;
  if (log_start.index.is_none() || log_start.index > replacement_->index || !apply_health_.needs_snapshot) {
    delete_file(replacement_->state_file);
  } else if (ports_.compact(log_start)) {
    if (is_uncompacted) {
      log_.on_applied(raft::Index(progress_.applied.load(std::memory_order_acquire)));
      log_.on_compacted(log_start);
    }
    begin_switch(replacement_->state_file, {});
  } else {
    return;
  }
  replacement_.reset();
}

std::optional<StateSwitch> SnapshotManager::take_pending_switch() {
  if (!pending_switch_ || is_switching()) {
    return std::nullopt;
  }
  retire_replaced_file();
  return std::exchange(pending_switch_, std::nullopt);
}

}  // namespace parley::node
