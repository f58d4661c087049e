#include "node/snapshot/snapshot_installer.h"

#include <algorithm>
#include <utility>

#include "node/snapshot/log_compactor.h"
#include "node/storage/snapshot_files.h"

namespace parley::node {
namespace {

constexpr raft::Index kFirstEntry{1};

}  // namespace

SnapshotInstaller::SnapshotInstaller(RaftLog& log, SnapshotPorts& ports, const ApplyProgress& progress,
                                     std::string state_file)
    : log_(log),
      ports_(ports),
      progress_(progress),
      receiver_(ports, [this] { return newest_file_ = next_state_file(newest_file_); }),
      state_file_(std::move(state_file)),
      newest_file_(state_file_) {}

void SnapshotInstaller::tick(bool is_bootstrapped, bool may_compact, bool can_leader_send, SteadyTime now) {
  may_compact_ = may_compact;
  receiver_.tick(now);
  try_install_replacement();
  const auto leader = log_.core().leader();
  // Request a snapshot from the leader if the log cannot repair the state: the state is damaged or diverged,
  // or it needs entries that were compacted. Even a complete log cannot repair a damaged or diverged state,
  // because a replay only continues from the existing state file.
  //
  // If the log has never been compacted, wait until the Raft core has delivered entry 1 for applying, in this
  // process run or an earlier one. The snapshot becomes a new state file, and only a compaction point can
  // record that file's name. Installing the snapshot must therefore compact the log up to entry 1, and the
  // core can compact only entries that it has delivered.
  const bool is_uncompacted = log_.core().compaction().index.is_none();
  const bool is_first_entry_delivered =
      progress_.applied.load(std::memory_order_acquire) > 0 || log_.has_delivered_entries();
  const bool may_request =
      can_leader_send && (!is_uncompacted || (is_bootstrapped && is_first_entry_delivered));
  if (apply_health_.needs_snapshot && !is_installing() && may_request && leader &&
      *leader != log_.core().config().self) {
    receiver_.request_snapshot(*leader, is_uncompacted ? kFirstEntry : log_.core().compaction().index, now);
  }
}

void SnapshotInstaller::clean_up(SnapshotJob job) {
  if (!ports_.submit_snapshot_job(job)) {
    postponed_clean_ups_.push_back(std::move(job));
  }
}

void SnapshotInstaller::delete_leftover_files(SteadyTime now) {
  receiver_.delete_abandoned_download(now);
  for (SnapshotJob& job : std::exchange(postponed_clean_ups_, {})) {
    clean_up(std::move(job));
  }
}

// Deletes or quarantines the replaced state file. Readers that still have that file open can finish their
// queries. They switch to the new file soon afterwards.
void SnapshotInstaller::retire_replaced_file() {
  const std::string file = replaced_file_.empty() ? std::string(kInitialStateFile) : replaced_file_;
  clean_up(quarantines_replaced_ ? SnapshotJob(QuarantineStateFile{file}) : DeleteStateFile{file});
}

void SnapshotInstaller::begin_switch(const std::string& file, raft::Index position) {
  replaced_file_ = std::exchange(state_file_, file);
  pending_switch_ = StateSwitch{.file = file, .position = position};
  quarantines_replaced_ = apply_health_.is_diverged;
  // Forget that the old state was unusable. Otherwise tick() would request another snapshot before the apply
  // thread has opened this one.
  apply_health_ = {};
}

bool SnapshotInstaller::install_snapshot(const SnapshotFinalized& finalized) {
  receiver_.on_finalized();
  raft::CompactionPoint point = finalized.job.point;
  last_received_index_ = point.index;
  point.state_file = finalized.job.file;
  // Installing a snapshot compacts the log. Until all members are upgraded, the operator may still downgrade
  // this node to a release that cannot read a compacted log (see CoreLoop::may_compact()). Meanwhile, a log
  // that has never been compacted must stay uncompacted, and gets its missing entries by normal replication.
  // The exception is a snapshot that the Raft core requested. In that case the leader has already compacted
  // the missing entries, so replication cannot supply them.
  const bool must_stay_uncompacted = !may_compact_ && !std::exchange(is_requested_by_raft_, false) &&
                                     log_.core().compaction().index.is_none();
  if (!pending_switch_ && !must_stay_uncompacted && log_.install_snapshot(point)) {
    begin_switch(point.state_file, point.index);
    return true;
  }
  // The snapshot was not installed in place of this node's log. It can still replace an unusable state,
  // provided that compaction has removed no entry after the snapshot's position.
  if (apply_health_.needs_snapshot && !pending_switch_ && point.index >= log_.core().compaction().index) {
    replacement_ = std::move(point);
    try_install_replacement();
  } else {
    clean_up(DeleteStateFile{point.state_file});
  }
  return false;
}

// Switches to the replacement state once this node's log has stored every entry that the replacement
// contains. A state must never be ahead of its log (rule 3).
void SnapshotInstaller::try_install_replacement() {
  if (!replacement_ || pending_switch_ || replacement_->index > log_.core().stored_index()) {
    return;
  }
  // At the replacement's position, the log may still hold an uncommitted entry of a deposed leader. Wait
  // until the current leader has overwritten that entry.
  if (log_.core().term_at(replacement_->index).value_or(replacement_->term) != replacement_->term) {
    return;
  }
  raft::CompactionPoint log_start = log_.core().compaction();
  const bool is_uncompacted = log_start.index.is_none();
  if (is_uncompacted) {
    log_start = compaction_point_at(log_.core(), kFirstEntry, replacement_->founding).value_or(log_start);
  }
  log_start.state_file = replacement_->state_file;
  if (log_start.index.is_none() || log_start.index > replacement_->index || !apply_health_.needs_snapshot) {
    clean_up(DeleteStateFile{replacement_->state_file});
  } else if (ports_.compact(log_start)) {
    if (is_uncompacted) {
      // The Raft core compacts only applied entries, so report entry 1 as applied, even if the unusable state
      // could not apply it. That is correct, because the replacement state contains entry 1.
      log_.on_applied(std::max(kFirstEntry, raft::Index(progress_.applied.load(std::memory_order_acquire))));
      log_.on_compacted(log_start);
    }
    begin_switch(replacement_->state_file, {});
  } else {
    return;
  }
  replacement_.reset();
}

std::optional<StateSwitch> SnapshotInstaller::take_pending_switch() {
  if (!pending_switch_ || is_switching()) {
    return std::nullopt;
  }
  retire_replaced_file();
  return std::exchange(pending_switch_, std::nullopt);
}

}  // namespace parley::node
