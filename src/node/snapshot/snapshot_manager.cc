#include "node/snapshot/snapshot_manager.h"

#include <chrono>
#include <utility>

#include "node/storage/snapshot_files.h"

namespace parley::node {
namespace {

constexpr std::chrono::milliseconds kCompactionEvery{1000};
constexpr raft::Index kFirstEntry{1};

}  // namespace

StateKeeper::StateKeeper(RaftLog& log, StatePorts& ports, const ApplyProgress& progress,
                         LogRetention retention, std::string state_file, std::uint64_t first_id)
    : log_(log),
      ports_(ports),
      progress_(progress),
      keeper_(retention),
      giver_(ports, first_id),
      taker_(ports, [this] { return newest_file_ = next_state_file(newest_file_); }),
      state_file_(std::move(state_file)),
      newest_file_(state_file_) {}

std::optional<raft::CompactionPoint> StateKeeper::point_at(raft::Index index,
                                                           const raft::Founding& founding) const {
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
                               .founding = founding,
                               .state_file = state_file_};
}

void StateKeeper::tick(const std::optional<raft::Founding>& founding, bool may_compact, bool can_leader_give,
                       SteadyTime now) {
  may_compact_ = may_compact;
  giver_.tick(now);
  taker_.tick(now);
  use_spare();
  const auto leader = log_.core().leader();
  // An uncompacted log can rebuild a missing state, but a state that exists and is unusable still needs a
  // snapshot. Only a compaction point can record a new state file, so the log will then be compacted up to
  // entry 1. That requires entry 1 to have been applied.
  const bool is_whole = log_.core().compaction().index.is_none();
  const bool may_take =
      can_leader_give && (!is_whole || (founding && progress_.applied.load(std::memory_order_acquire) > 0));
  if (trouble_.needs_state && !change_ && !spare_ && may_take && leader &&
      *leader != log_.core().config().self) {
    taker_.want(*leader, is_whole ? kFirstEntry : log_.core().compaction().index, now);
  }
  if (founding && may_compact && now >= next_compaction_ && !change_ && !spare_) {
    next_compaction_ = now + kCompactionEvery;
    compact(*founding);
  }
}

// The disk thread and Raft learn of the compaction in the same loop iteration. Raft therefore never offers an
// entry that is being deleted, and forgets its pending disk reads of such entries.
void StateKeeper::compact(const raft::Founding& founding) {
  const raft::Index applied(progress_.applied.load(std::memory_order_acquire));
  const raft::Index synced(std::min(progress_.synced.load(std::memory_order_acquire), applied.value()));
  log_.applied(applied);  // The apply thread may have advanced since Raft was last updated.
  const auto hold = giver_.hold();
  const auto index = keeper_.decide(log_.core(), synced, hold, [this](std::uint64_t size_bytes) {
    return ports_.last_before_newest(size_bytes);
  });
  const auto point = index ? point_at(*index, founding) : std::nullopt;
  if (point && ports_.compact(*point)) {
    log_.compacted(*point);
  }
}

void StateKeeper::on_copied(const StateCopied& copied, const raft::Founding& founding, SteadyTime now) {
  auto point = point_at(copied.position, founding);
  if (point) {
    point->state_file.clear();  // The receiver chooses its own file name.
  }
  giver_.on_copied(copied, std::move(point), now);
}

void StateKeeper::drop(const std::string& file) {
  // If the job queue is full, the file stays until the next start deletes it.
  SnapshotJob job = DropState{file};
  [[maybe_unused]] const bool taken = ports_.work_on_snapshot(job);
}

// Deletes or quarantines the replaced state file. Readers that have it open can finish, and reopen the new
// file soon afterwards.
void StateKeeper::replace_file() {
  const std::string file = replaced_file_.empty() ? std::string(kFirstStateFile) : replaced_file_;
  if (!keeps_replaced_) {
    drop(file);
    return;
  }
  SnapshotJob job = SetStateAside{file};
  [[maybe_unused]] const bool taken = ports_.work_on_snapshot(job);
}

void StateKeeper::use(const std::string& file, raft::Index position) {
  replaced_file_ = std::exchange(state_file_, file);
  change_ = StateChange{.file = file, .position = position};
  keeps_replaced_ = trouble_.is_given_up;
  // Otherwise tick() would request another snapshot before the apply thread has opened this one.
  trouble_ = {};
}

bool StateKeeper::on_placed(const StatePlaced& placed) {
  taker_.done();
  raft::CompactionPoint point = placed.what.point;
  taken_ = point.index;
  point.state_file = placed.what.file;
  // While compaction is not allowed, an uncompacted log must keep all its entries. It gets missing entries by
  // normal replication instead, unless the leader no longer has them.
  const bool stays_whole =
      !may_compact_ && !std::exchange(is_wanted_by_log_, false) && log_.core().compaction().index.is_none();
  if (!change_ && !stays_whole && log_.install(point)) {
    use(point.state_file, point.index);
    return true;
  }
  // The snapshot was not installed through Raft, but it can still replace an unusable state if the log has
  // all entries after it.
  if (trouble_.needs_state && !change_ && point.index >= log_.core().compaction().index) {
    spare_ = std::move(point);
    use_spare();
  } else {
    drop(point.state_file);
  }
  return false;
}

// Switches to the replacement state once this node's log has stored every entry that the replacement
// contains. A state must never be ahead of its log (rule 3).
void StateKeeper::use_spare() {
  if (!spare_ || change_ || spare_->index > log_.core().stored_index()) {
    return;
  }
  raft::CompactionPoint begin = log_.core().compaction();
  const bool is_whole = begin.index.is_none();
  if (is_whole) {
    begin = point_at(kFirstEntry, spare_->founding).value_or(begin);
  }
  begin.state_file = spare_->state_file;
  if (begin.index.is_none() || begin.index > spare_->index || !trouble_.needs_state) {
    drop(spare_->state_file);
  } else if (ports_.compact(begin)) {
    if (is_whole) {
      log_.applied(raft::Index(progress_.applied.load(std::memory_order_acquire)));
      log_.compacted(begin);
    }
    use(spare_->state_file, {});
  } else {
    return;
  }
  spare_.reset();
}

std::optional<StateChange> StateKeeper::take_change() {
  if (!change_ || is_switching()) {
    return std::nullopt;
  }
  replace_file();
  return std::exchange(change_, std::nullopt);
}

}  // namespace parley::node
