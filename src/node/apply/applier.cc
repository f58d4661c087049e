#include "node/apply/applier.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/ensure.h"
#include "node/apply/apply_entry.h"
#include "node/requests/read_barrier.h"
#include "node/requests/write_forwarding.h"
#include "node/storage/foreign_state_check.h"
#include "raft/codec.h"

namespace parley::node {
namespace {

// Results and events are flushed after this many entries. A smaller batch shortens the wait of its first
// write, and a larger batch wakes the watch thread less often.
constexpr std::size_t kEntriesPerFlush = 128;
constexpr std::chrono::milliseconds kMaxReopenDelay{30'000};
constexpr std::chrono::seconds kStateFileCheckInterval{1};
// Hashing this many rows takes 0.25 ms, or a few ms if they are read from disk.
constexpr int kRowsPerHashStep = 500;
constexpr std::chrono::milliseconds kHashStepInterval{2};
constexpr std::chrono::milliseconds kHashStepIntervalUnderLoad{20};
// A purge round reads the state file at about 10 MB/s.
constexpr std::uint32_t kPagesPerPurgeStep = 128;
constexpr std::chrono::milliseconds kPurgeStepInterval{50};
constexpr std::chrono::seconds kWalPurgeRetryDelay{1};

// A probe is an answered read barrier without any reads, either because it never had any or because they have
// expired. Its only use is to update the age that stale reads report.
bool is_probe(const ReadyReads& group) { return group.reads.empty(); }

CopyFailure copy_failure_of(const chat::StateError& error) {
  return {error.is_disk_full ? CopyFailure::Cause::disk_full : CopyFailure::Cause::other, error.what};
}

}  // namespace

Applier::Applier(std::unique_ptr<chat::StateMachine> state, const std::string& reason, LiveStateFile& file,
                 ApplyLimits limits, base::Position received, ApplierPorts& ports, ApplyProgress& progress,
                 Freshness& freshness, SteadyTime now)
    : file_(file),
      limits_(limits),
      ports_(ports),
      progress_(progress),
      freshness_(freshness),
      now_(now),
      state_(std::move(state)),
      received_(received),
      executed_(received),
      published_(received),
      reopen_delay_(limits.first_reopen_delay) {
  if (!state_) {
    ports_.report_apply_health({.reason = reason});
    reopen_at_ = now_ + reopen_delay_;
  }
  publish_progress();
}

bool Applier::apply_one(ApplyItem& item) {
  base::ensure(item.entry.index == received_.next(),
               "committed entries must arrive in order and without gaps");
  received_ = item.entry.index;
  // The state may already contain this entry. That happens if the state could not be opened at startup. The
  // node then started without knowing the state's applied position, and so may pass in entries that an
  // earlier process run has applied.
  if (item.entry.index <= state_->applied()) {
    executed_ = std::max(executed_, item.entry.index);
    // The entry's result is not available here, so a waiting writer has to retry to get the stored result.
    return std::holds_alternative<std::monostate>(item.writer);
  }
  auto applied = apply_entry(*state_, item.entry);
  if (!applied) {
    fail_state(applied.error());
    return false;
  }
  executed_ = item.entry.index;
  if (!transaction_started_at_) {
    transaction_started_at_ = now_;
  }
  std::ranges::move(applied->events, std::back_inserter(events_));
  if (!std::holds_alternative<std::monostate>(item.writer)) {
    results_.emplace_back(std::move(item.writer), std::move(applied->result));
  }
  if (++executed_since_flush_ >= kEntriesPerFlush) {
    flush_results();
  }
  return true;
}

// Events are published before results are sent. Otherwise a watch that a client starts "from now", after its
// write was acknowledged, could still show that write.
void Applier::flush_results() {
  progress_.steps.fetch_add(1, std::memory_order_relaxed);  // A long backlog of entries is not a stall.
  executed_since_flush_ = 0;
  publish_events();
  bool has_replied = false;
  WriteResults local_results;
  local_results.reserve(results_.size());
  for (auto& [writer, result] : results_) {
    if (auto* write = std::get_if<PendingWritePtr>(&writer)) {
      local_results.emplace_back(std::move(*write), std::move(result));
    } else if (const auto* remote = std::get_if<RemoteWriter>(&writer)) {
      ports_.send_forward_reply(*remote, std::move(result));
      has_replied = true;
    }
  }
  results_.clear();
  if (has_replied) {
    ports_.flush_forward_replies();
  }
  if (!local_results.empty()) {
    ports_.deliver_results(std::move(local_results));
  }
}

void Applier::apply(std::vector<ApplyItem> items, SteadyTime now) {
  now_ = now;
  std::vector<PendingWritePtr> writes;
  std::vector<RemoteWriter> remote;
  for (ApplyItem& item : items) {
    if (state_ && !is_replaying_ && apply_one(item)) {
      // The entry's result stays valid even if the following SQLite commit fails, because the entry is
      // committed in the log, and applying it again gives the same result.
      if (state_->uncommitted_entries() >= limits_.max_transaction_entries) {
        // Publish the events before the commit makes their rows visible to readers. Otherwise a watch whose
        // session has just ended could replay later events from those rows, before it receives the event that
        // ends the session.
        flush_results();
        static_cast<void>(commit());
      }
      continue;
    }
    // The entry could not be applied now, for example because the state has failed, so this node has no
    // result for it. The entry is in the log, and is replayed from there if the state lacks it. If a client's
    // write is waiting for the result, return_writes() below hands the write back for a retry. The retry gets
    // the result from a node that can apply the entry.
    received_ = std::max(received_, item.entry.index);
    if (auto* write = std::get_if<PendingWritePtr>(&item.writer)) {
      writes.push_back(std::move(*write));
    } else if (const auto* origin = std::get_if<RemoteWriter>(&item.writer)) {
      remote.push_back(*origin);
    }
  }
  flush_results();
  publish_progress();
  if (!writes.empty() || !remote.empty()) {
    ports_.return_writes(std::move(writes), std::move(remote));
  }
}

// No event is published twice, even if SQLite rolls back the changes of its entry and the entry is applied
// again (rule 3). The event that was published the first time remains correct, because applying a committed
// entry always produces the same events.
void Applier::publish_events() {
  std::vector<chat::SharedEvent> events = std::exchange(events_, {});
  if (executed_ <= published_) {
    return;
  }
  std::erase_if(events, [this](const chat::SharedEvent& event) { return event->position <= published_; });
  published_ = executed_;
  ports_.publish(published_, std::move(events));
}

void Applier::fail_state(const chat::StateError& error, bool needs_snapshot) {
  // The entries applied so far are committed in Raft and stored in the log, so their results are valid even
  // if SQLite has rolled them back.
  flush_results();
  state_.reset();
  // The state file may be replaced before it is reopened, so no entry is certain to be in that file any more.
  progress_.synced.store(0, std::memory_order_release);
  is_replaying_ = false;
  transaction_started_at_.reset();
  reopen_at_ = now_ + reopen_delay_;
  reopen_delay_ = std::min(2 * reopen_delay_, kMaxReopenDelay);
  fail_copy(copy_failure_of(error));
  is_damaged_ = is_damaged_ || error.is_damaged;
  report_health({.reason = error.what,
                 .needs_snapshot = needs_snapshot || error.is_diverged,
                 .is_diverged = error.is_diverged});
  // This node cannot answer linearizable reads without its state (rule 16).
  fail_waiting_reads(base::NodeProblem::state_failed,
                     "This node cannot apply committed entries: " + error.what);
}

void Applier::report_health(ApplyHealth health) {
  health.needs_snapshot = health.needs_snapshot || is_damaged_;
  ports_.report_apply_health(health);
}

// Periodically publishes the size of the state file's free pages, and requests a snapshot if the file has a
// corrupt page. Such a state stays in use until the snapshot arrives, because its other pages are still
// valid.
void Applier::check_file() {
  next_file_check_ = now_ + kStateFileCheckInterval;
  progress_.reusable_bytes.store(state_->reusable_bytes(), std::memory_order_relaxed);
  if (!is_damaged_ && !is_replaying_ && state_->is_damaged()) {
    is_damaged_ = true;
    report_health({});
  }
}

bool Applier::commit() {
  transaction_started_at_.reset();
  if (auto done = state_->commit(); !done) {
    fail_state(done.error());
    return false;
  }
  if (auto done = state_->checkpoint_if_due(); !done) {
    fail_state(done.error());
    return false;
  }
  reopen_delay_ = limits_.first_reopen_delay;
  publish_progress();
  return true;
}

void Applier::enqueue_reads(ReadyReads reads, SteadyTime now) {
  now_ = now;
  if (!state_ || is_replaying_) {
    for (PendingRead& read : reads.reads) {
      fail(read, base::NodeProblem::state_failed, "This node cannot apply committed entries.");
    }
    return;
  }
  waiting_reads_.push_back(std::move(reads));
  prune_probes();
}

void Applier::serve_stale_read(PendingRead read, SteadyTime now) {
  now_ = now;
  if (read.deadline <= now) {
    fail(read, base::Code::deadline_exceeded, "DEADLINE_EXCEEDED", "The read timed out.");
    return;
  }
  if (file_.is_diverged()) {
    fail(read, base::NodeProblem::state_unreadable,
         "This node's state differs from that of the other nodes.");
    return;
  }
  // Commit first, so that the read sees every applied entry. If the commit fails, the read still runs. It
  // then sees older data, and its response reports that age.
  if (state_ && state_->uncommitted_entries() > 0 && commit()) {
    serve_ready_reads();
  }
  read.min_position = base::Position(progress_.committed.load(std::memory_order_relaxed));
  ports_.submit_read(std::move(read));
}

void Applier::serve_ready_reads() {
  if (!state_ || waiting_reads_.empty()) {
    return;
  }
  const base::Position applied = state_->applied();
  const bool needs_commit = std::ranges::any_of(waiting_reads_, [&](const ReadyReads& group) {
    return group.position <= applied && !group.reads.empty();
  });
  if (needs_commit && state_->uncommitted_entries() > 0 && !commit()) {
    return;
  }
  const base::Position readable = state_->uncommitted_entries() == 0
                                      ? applied
                                      : base::Position(progress_.committed.load(std::memory_order_relaxed));
  std::vector<ReadyReads> still_waiting;
  std::vector<PendingRead> ready;
  for (ReadyReads& group : waiting_reads_) {
    if (group.position > readable) {
      still_waiting.push_back(std::move(group));
      continue;
    }
    freshness_.advance_to(group.requested_at);
    for (PendingRead& read : group.reads) {
      read.min_position = group.position;
      ready.push_back(std::move(read));
    }
  }
  waiting_reads_ = std::move(still_waiting);
  ports_.submit_reads(std::move(ready));
}

SteadyTime Applier::next_wakeup(SteadyTime now) const {
  if (is_replaying_) {
    return now;
  }
  SteadyTime next = now + std::chrono::seconds(1);
  if (transaction_started_at_) {
    next = std::min(next, *transaction_started_at_ + transaction_age_limit());
  }
  if (reopen_at_) {
    next = std::min(next, *reopen_at_);
  }
  if (copy_ && state_) {
    next = std::min(next, copy_->pace.next_step(state_->uncommitted_entries()));
  }
  if (state_ && state_->needs_rehash()) {
    next = std::min(next, next_hash_step_);
  }
  if (state_ && next_purge_step_) {
    next = std::min(next, *next_purge_step_);
  }
  return next;
}

void Applier::run_pending_work(SteadyTime now) {
  now_ = now;
  progress_.steps.fetch_add(1, std::memory_order_relaxed);
  serve_ready_reads();
  const bool is_due = transaction_started_at_ && now - *transaction_started_at_ >= transaction_age_limit();
  if (state_ && (is_due || state_->is_background_checkpoint_done()) && commit()) {
    serve_ready_reads();
  }
  if (!state_ && reopen_at_ && now >= *reopen_at_) {
    try_reopen(now);
  } else if (is_replaying_) {
    continue_replay();
  }
  continue_copy();
  if (state_ && now >= next_file_check_) {
    check_file();
  }
  continue_hashing();
  continue_purge();
  const auto is_expired = [now](const PendingRead& read) { return read.deadline <= now; };
  for (ReadyReads& group : waiting_reads_) {
    for (PendingRead& read : group.reads) {
      if (is_expired(read)) {
        fail(read, base::Code::deadline_exceeded, "DEADLINE_EXCEEDED", "The read timed out.");
      }
    }
    std::erase_if(group.reads, is_expired);
  }
  prune_probes();
}

// A probe is an answered read barrier without reads. When the state reaches a probe's position, the state is
// known to be current as of the time when the probe was requested. A stale read reports how old its data may
// be, and that age is measured from this time. A new probe can arrive every half second, so probes would pile
// up while the state lags. This function therefore drops all waiting probes except two: the oldest, whose
// position the state will reach first, and the newest, which will reduce the reported age the most.
void Applier::prune_probes() {
  const auto oldest = std::ranges::find_if(waiting_reads_, is_probe);
  const auto newest = std::ranges::find_if(waiting_reads_.rbegin(), waiting_reads_.rend(), is_probe);
  if (oldest != waiting_reads_.end() && oldest != std::prev(newest.base())) {
    const auto between = std::remove_if(std::next(oldest), std::prev(newest.base()), is_probe);
    waiting_reads_.erase(between, std::prev(newest.base()));
  }
}

// Rejects a state file that does not match this node's log, because an operator who repaired the disk may
// have put a different file in the state's place. The rejected file is not moved aside, because readers may
// have it open.
chat::StateResult<std::unique_ptr<chat::StateMachine>> Applier::open_checked_state() const {
  if (file_.is_diverged()) {
    return std::unexpected(diverged_state_error());
  }
  auto opened = chat::StateMachine::open(file_.options());
  if (!opened) {
    return opened;
  }
  const base::Position applied = (*opened)->applied();
  if (is_of_another_cluster(applied, (*opened)->cluster_id().value_or(base::ClusterId{}),
                            ports_.cluster_id())) {
    return std::unexpected(chat::StateError{.what = file_.options().path +
                                                    " belongs to another cluster; move it out of the data "
                                                    "folder, and this node rebuilds its state from the log"});
  }
  // A state must never be ahead of its log (rule 3). Entries up to `received_` are known to be stored, so the
  // log needs checking only beyond that position.
  if (applied > received_) {
    const auto entries = ports_.read_log(applied);
    if (!entries || entries->empty()) {
      return std::unexpected(chat::StateError{
          .what = entries ? fmt::format(
                                "{} has applied entry {}, which is beyond the end of this node's log; check "
                                "whether the file belongs to another node or the log is an old copy",
                                file_.options().path, applied.value())
                          : entries.error()});
    }
  }
  return opened;
}

void Applier::try_reopen(SteadyTime now) {
  auto opened = open_checked_state();
  if (!opened) {
    reopen_at_ = now + reopen_delay_;
    reopen_delay_ = std::min(2 * reopen_delay_, kMaxReopenDelay);
    is_damaged_ = is_damaged_ || opened.error().is_damaged;
    report_health({.reason = opened.error().what,
                   .needs_snapshot = opened.error().is_diverged,
                   .is_diverged = opened.error().is_diverged});
    return;
  }
  state_ = std::move(*opened);
  is_replaying_ = true;
  reopen_at_.reset();
  file_.advance_generation();
  // If the state could not be opened at startup, it may contain entries beyond `executed_`. An earlier
  // process run applied those entries. This process run publishes no events for them, so watches must replay
  // those events from the state's tables.
  if (state_->applied() > executed_) {
    executed_ = state_->applied();
    published_ = executed_;
    ports_.skip_to(executed_);
  }
  continue_replay();
  if (is_replaying_) {
    report_health({.reason = "the state was reopened and is catching up from the log"});
  }
}

// Replays only one batch of entries per call. Rebuilding a state can take minutes, and neither stale reads
// nor a shutdown should wait that long.
void Applier::continue_replay() {
  if (state_->applied() < received_ && !replay_batch()) {
    return;
  }
  if (state_->applied() < received_) {
    return;
  }
  is_replaying_ = false;
  publish_progress();
  report_health({});
}

bool Applier::replay_batch() {
  auto entries = ports_.read_log(state_->applied().next());
  if (!entries) {
    fail_state({.what = entries.error()});
    return false;
  }
  if (entries->empty()) {
    fail_state({.what = "the entries that the state needs were compacted from the log; a snapshot from "
                        "another node is required"},
               true);
    return false;
  }
  for (const raft::Entry& entry : *entries) {
    if (entry.index > received_) {
      break;
    }
    auto applied = apply_entry(*state_, entry);
    if (!applied) {
      fail_state(applied.error());
      return false;
    }
    // The replay may repeat entries that were applied before the state failed or was replaced. They still
    // count as applied, so `executed_` never decreases.
    executed_ = std::max(executed_, entry.index);
    std::ranges::move(applied->events, std::back_inserter(events_));
  }
  publish_events();
  return commit();
}

// Replaces the state with a snapshot that was received. Every entry that was applied to the old state is
// either in the new state or replayed from the log. No result or event is delivered twice.
void Applier::switch_state(const StateSwitch& change, SteadyTime now) {
  now_ = now;
  flush_results();
  fail_copy({.message = "the state is being replaced by a snapshot"});
  state_.reset();
  progress_.synced.store(0, std::memory_order_release);
  is_replaying_ = false;
  transaction_started_at_.reset();
  hashed_.reset();
  is_damaged_ = false;
  received_ = std::max(received_, change.position);
  file_.switch_to(change.file);
  try_reopen(now);
}

// Takes the next step of a purge round, if one is due. The round ends with a checkpoint, which also lets an
// idle node compact its log.
void Applier::continue_purge() {
  if (!state_ || is_replaying_) {
    return;
  }
  if (purge_timer_.take_due_round(now_)) {
    next_purge_step_ = now_;
  }
  if (!next_purge_step_ || now_ < *next_purge_step_) {
    return;
  }
  next_purge_step_ = now_ + kPurgeStepInterval;
  auto is_done = state_->clear_some_pages(kPagesPerPurgeStep);
  if (is_done.value_or(false)) {
    next_purge_step_ = now_ + kWalPurgeRetryDelay;
    if (!commit()) {
      return;
    }
    is_done = state_->purge_wal();
  }
  if (!is_done) {
    // Abandon this purge round. Retrying an unreadable page would close and reopen the state again and again.
    next_purge_step_.reset();
    fail_state(is_done.error());
  } else if (*is_done) {
    next_purge_step_.reset();
    publish_progress();
  }
}

// ---- Hashing the rows, for comparison with other nodes ----

// Hashes the rows in small steps, so that no write waits long. Under load the steps are less frequent, but
// they continue so that the hash is eventually finished.
void Applier::continue_hashing() {
  if (!state_ || is_replaying_ || now_ < next_hash_step_ || !state_->needs_rehash()) {
    return;
  }
  next_hash_step_ = now_ + (transaction_started_at_ ? kHashStepIntervalUnderLoad : kHashStepInterval);
  if (const auto step = state_->rehash_some(kRowsPerHashStep); !step) {
    fail_state(step.error());
    return;
  }
  for (const chat::RecomputedHash& state : state_->take_recomputed_hashes()) {
    hashed_ = HashedRange{.first = hashed_ ? hashed_->first : state.position, .last = state.position};
    ports_.on_state_hashed(state);
  }
}

void Applier::discard_state(base::Position compared_at, SteadyTime now) {
  now_ = now;
  // `hashed_` is the range of positions at which the current state file has been hashed. If `compared_at` is
  // outside that range, the differing hash came from an earlier state file, which a snapshot has replaced
  // since. Such a hash says nothing about the current file.
  if (!hashed_ || compared_at < hashed_->first || compared_at > hashed_->last) {
    return;
  }
  file_.set_diverged();
  if (state_) {
    // Also record in the file itself that it has diverged, so that the node does not use the file after a
    // restart. If that write fails, for example on a full disk, the file stays out of use only until the
    // process exits.
    [[maybe_unused]] const auto marked = state_->mark_diverged();
    fail_state(diverged_state_error());
  }
}

// ---- Copying the state, for a snapshot or a backup ----

void Applier::copy_state(std::uint64_t id, const std::string& file, SteadyTime now) {
  now_ = now;
  if (copy_ && id == kBackupCopyId) {
    const CopyFailure failure{CopyFailure::Cause::snapshot_in_progress,
                              "the state is being copied for another node"};
    ports_.on_state_copied({.id = id, .position = {}, .failure = failure});
    return;
  }
  fail_copy({CopyFailure::Cause::interrupted_by_snapshot, "another node needed a copy of the state first"});
  const std::uint64_t size_bytes = state_ ? state_->size_bytes() : 0;
  copy_ = CopyInProgress{.id = id, .path = file_.path_of(file), .pace = CopyPace(size_bytes, now)};
  if (!state_ || is_replaying_) {
    fail_copy({.message = "this node cannot apply committed entries"});
  } else if (auto space_error = ports_.check_free_space(size_bytes)) {
    fail_copy({CopyFailure::Cause::disk_full, *std::move(space_error)}, size_bytes);
  } else if (const auto begun = state_->begin_copy(copy_->path); !begun) {
    fail_copy(copy_failure_of(begun.error()));
  }
}

// Copies the next pages of the state for a snapshot or a backup, if that is due. Pages cannot be copied while
// a transaction is open.
void Applier::continue_copy() {
  write_activity_.observe(received_, now_);
  if (!copy_ || !state_ || now_ < copy_->pace.next_step(state_->uncommitted_entries())) {
    return;
  }
  if (transaction_started_at_ && !commit()) {
    return;
  }
  const int pages = copy_->pace.begin_step(write_activity_.is_busy(now_), state_->size_bytes(), now_);
  if (auto space_error = ports_.check_free_space(0)) {
    fail_copy({CopyFailure::Cause::disk_full, *std::move(space_error)}, state_->size_bytes());
  } else if (const auto copied = state_->copy_some(pages); !copied) {
    fail_copy(copy_failure_of(copied.error()));
  } else if (*copied) {
    finish_copy(**copied);
  }
}

void Applier::finish_copy(base::Position position) {
  const CopyInProgress done = *std::exchange(copy_, std::nullopt);
  ports_.on_state_copied({.id = done.id, .position = position, .size_bytes = state_->size_bytes()});
}

void Applier::fail_copy(CopyFailure failure, std::uint64_t needed_bytes) {
  if (!copy_) {
    return;
  }
  const CopyInProgress failed = *std::exchange(copy_, std::nullopt);
  if (state_) {
    state_->cancel_copy();
  }
  ports_.on_state_copied(
      {.id = failed.id, .position = {}, .size_bytes = needed_bytes, .failure = std::move(failure)});
}

void Applier::publish_progress() {
  if (!state_) {
    return;
  }
  // The applied position that is published for the core loop has two bounds:
  // - It never exceeds `received_`, even if a reopened state has applied more entries. The core loop must not
  //   see the position of an entry that the core loop has not passed to the applier yet.
  // - It never decreases, even if a reopened state lacks entries whose results were already sent.
  const std::uint64_t applied = std::min(state_->applied(), received_).value();
  progress_.applied.store(std::max(progress_.applied.load(std::memory_order_relaxed), applied),
                          std::memory_order_release);
  progress_.synced.store(std::min(state_->checkpointed(), received_).value(), std::memory_order_release);
  if (state_->uncommitted_entries() == 0) {
    progress_.committed.store(
        std::max(progress_.committed.load(std::memory_order_relaxed), state_->applied().value()),
        std::memory_order_release);
  }
  const chat::Timestamp stamp = state_->last_timestamp();
  progress_.cluster_time_ms.store(stamp.cluster_time_ms, std::memory_order_relaxed);
  progress_.wall_unix_ms.store(stamp.wall_unix_ms, std::memory_order_relaxed);
  if (state_->take_blobs_changed()) {
    ports_.on_blobs_changed(state_->applied());
  }
  progress_.format.store(state_->format(), std::memory_order_relaxed);
  progress_.has_urgent_sweep_work.store(state_->has_urgent_sweep_work(), std::memory_order_relaxed);
  progress_.has_sweep_work.store(state_->has_sweep_work(), std::memory_order_relaxed);
  progress_.next_expiry_ms.store(state_->next_expiry_cluster_time_ms().value_or(INT64_MAX),
                                 std::memory_order_relaxed);
}

void Applier::stop() {
  if (state_ && commit()) {
    serve_ready_reads();
  }
  abandon();
}

void Applier::abandon() {
  fail_waiting_reads(base::NodeProblem::shutting_down, "This node is shutting down.");
  state_.reset();
  is_replaying_ = false;
}

void Applier::fail_waiting_reads(base::NodeProblem trouble, const std::string& message) {
  for (ReadyReads& group : std::exchange(waiting_reads_, {})) {
    for (PendingRead& read : group.reads) {
      fail(read, trouble, message);
    }
  }
}

}  // namespace parley::node
