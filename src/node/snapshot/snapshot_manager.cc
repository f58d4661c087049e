#include "node/snapshot/snapshot_manager.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace parley::node {
namespace {

constexpr std::chrono::milliseconds kCompactionInterval{1000};
// Purge rounds make old log entries expire. If a reachable member still needs those entries, the log keeps
// them for a grace period, which is the purge interval divided by this number.
constexpr int kGracePeriodDivisor = 4;

}  // namespace

SnapshotManager::SnapshotManager(RaftLog& log, SnapshotPorts& ports, const ApplyProgress& progress,
                                 SnapshotInstaller& installer, LogRetention retention, std::uint64_t first_id,
                                 SteadyTime now)
    : log_(log),
      ports_(ports),
      progress_(progress),
      installer_(installer),
      compactor_(retention),
      sender_(ports, first_id),
      purge_timer_(retention.purge_interval, now),
      // Each purge round starts a new log segment. One round later, all entries before that segment expire,
      // which makes them due for compaction. After a restart, assume that the last round before the restart
      // started the current segment. The entries before the current segment therefore expire in the first
      // round of this process run.
      expires_next_(ports.compaction_limit_keeping(1)) {}

void SnapshotManager::tick(const std::optional<raft::BootstrapRecord>& bootstrap, bool may_compact,
                           bool can_leader_send, SteadyTime now) {
  sender_.tick(now);
  installer_.tick(bootstrap.has_value(), may_compact, can_leader_send, now);
  if (bootstrap && may_compact) {
    purge(now);
  }
  if (bootstrap && may_compact && now >= next_compaction_ && !installer_.is_installing()) {
    next_compaction_ = now + kCompactionInterval;
    compact(*bootstrap);
  }
}

// Each purge round starts a new log segment. One round later, all entries before that segment expire, which
// makes them due for compaction.
void SnapshotManager::purge(SteadyTime now) {
  if (now >= grace_period_end_) {
    compactor_.end_grace_period();
  }
  if (purge_timer_.take_due_round(now)) {
    compactor_.expire_up_to(expires_next_);
    grace_period_end_ = now + purge_timer_.interval() / kGracePeriodDivisor;
    needs_new_segment_ = true;
    sender_.delete_leftover_files();
    installer_.delete_leftover_files(now);
  }
  if (needs_new_segment_ && ports_.start_new_segment()) {
    needs_new_segment_ = false;
    expires_next_ = log_.core().last_index();
  }
}

// Compacts the log up to the index that the compactor chooses, if it chooses one. This function passes the
// new compaction point to the disk thread and to Raft in the same loop iteration. Raft therefore never sends
// an entry that the disk thread is deleting. Raft also drops its pending disk reads of such entries.
void SnapshotManager::compact(const raft::BootstrapRecord& bootstrap) {
  const raft::Index applied(progress_.applied.load(std::memory_order_acquire));
  const raft::Index synced(std::min(progress_.synced.load(std::memory_order_acquire), applied.value()));
  // Pass the current applied index to Raft, because the apply thread may have advanced since the last update.
  log_.on_applied(applied);
  const auto hold = sender_.log_hold();
  const auto index = compactor_.choose_compaction_index(
      log_.core(), synced, hold,
      [this](std::uint64_t size_bytes) { return ports_.compaction_limit_keeping(size_bytes); });
  auto point = index ? compaction_point_at(log_.core(), *index, bootstrap) : std::nullopt;
  if (!point) {
    return;
  }
  point->state_file = installer_.state_file();
  if (ports_.compact(*point)) {
    log_.on_compacted(*point);
  }
}

void SnapshotManager::on_copied(const StateCopied& copied, const raft::BootstrapRecord& bootstrap,
                                SteadyTime now) {
  // The snapshot's compaction point names no state file, because the receiver chooses its own file name.
  sender_.on_copied(copied, compaction_point_at(log_.core(), copied.position, bootstrap), now);
}

}  // namespace parley::node
