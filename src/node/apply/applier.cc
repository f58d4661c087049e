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
constexpr std::size_t kEntriesPerAnswer = 128;
constexpr std::chrono::milliseconds kLongestReopenDelay{30'000};
constexpr std::chrono::milliseconds kStepEvery{4};
constexpr std::chrono::seconds kLookEvery{1};
constexpr int kPagesPerStep = 512;  // 2 MiB, which takes about a millisecond to copy.
// Hashing this many rows takes 0.25 ms, or a few ms if they are read from disk.
constexpr int kRowsPerStep = 500;
constexpr std::chrono::milliseconds kCountEvery{2};
constexpr std::chrono::milliseconds kCountEveryUnderLoad{20};

chat::StateError given_up() {
  return {.what = "its data are not those that most nodes have; it takes theirs", .is_given_up = true};
}

// A probe is an answered read barrier without any reads, either because it never had any or because they have
// expired. Its only use is to update the age that stale reads report.
bool is_probe(const ReadyReads& group) { return group.reads.empty(); }

}  // namespace

Applier::Applier(std::unique_ptr<chat::StateMachine> state, const std::string& why, StateFile& file,
                 ApplyLimits limits, base::Position received, ApplyOutlet& outlet, ApplyProgress& progress,
                 Freshness& freshness, SteadyTime now)
    : file_(file),
      limits_(limits),
      outlet_(outlet),
      progress_(progress),
      freshness_(freshness),
      now_(now),
      state_(std::move(state)),
      received_(received),
      executed_(received),
      published_(received),
      reopen_delay_(limits.reopen_after) {
  if (!state_) {
    outlet_.cannot_apply({.why = why});
    reopen_at_ = now_ + reopen_delay_;
  }
  note_progress();
}

bool Applier::apply_one(ApplyItem& item) {
  base::ensure(item.entry.index == received_.next(), "committed entries come in order and without a gap");
  received_ = item.entry.index;
  // A state that could not be opened at startup may already contain this entry.
  if (item.entry.index <= state_->applied()) {
    executed_ = std::max(executed_, item.entry.index);
    // The entry's result is not available here, so a waiting writer has to retry to get the stored result.
    return std::holds_alternative<std::monostate>(item.writer);
  }
  auto applied = run_entry(*state_, item.entry);
  if (!applied) {
    broke(applied.error());
    return false;
  }
  executed_ = item.entry.index;
  if (!open_since_) {
    open_since_ = now_;
  }
  std::ranges::move(applied->events, std::back_inserter(events_));
  if (!std::holds_alternative<std::monostate>(item.writer)) {
    results_.emplace_back(std::move(item.writer), std::move(applied->result));
  }
  if (++executed_since_answer_ >= kEntriesPerAnswer) {
    answer();
  }
  return true;
}

// Events are published before results are sent. Otherwise a watch that a client starts "from now", after its
// write was acknowledged, could still show that write.
void Applier::answer() {
  executed_since_answer_ = 0;
  publish_events();
  bool has_replied = false;
  WriteResults own;
  own.reserve(results_.size());
  for (auto& [writer, result] : results_) {
    if (auto* write = std::get_if<PendingWritePtr>(&writer)) {
      own.emplace_back(std::move(*write), std::move(result));
    } else if (const auto* remote = std::get_if<RemoteWriter>(&writer)) {
      outlet_.reply(*remote, std::move(result));
      has_replied = true;
    }
  }
  results_.clear();
  if (has_replied) {
    outlet_.replied();
  }
  if (!own.empty()) {
    outlet_.answer(std::move(own));
  }
}

void Applier::apply(std::vector<ApplyItem> items, SteadyTime now) {
  now_ = now;
  std::vector<PendingWritePtr> writes;
  std::vector<RemoteWriter> remote;
  for (ApplyItem& item : items) {
    if (state_ && !is_behind_ && apply_one(item)) {
      // The entry's result stays valid even if the following SQLite commit fails.
      if (state_->uncommitted_entries() >= limits_.commit_entries) {
        // Events must be published before readers can see their rows. Otherwise a watch could replay events
        // from after the end of its session, before it is notified of that end.
        answer();
        static_cast<void>(commit());
      }
      continue;
    }
    // This node has no result for the entry now. The entry is in the log, and is replayed from there if the
    // state lacks it. Its writer retries to get the result from a node that can apply it.
    received_ = std::max(received_, item.entry.index);
    if (auto* write = std::get_if<PendingWritePtr>(&item.writer)) {
      writes.push_back(std::move(*write));
    } else if (const auto* origin = std::get_if<RemoteWriter>(&item.writer)) {
      remote.push_back(*origin);
    }
  }
  answer();
  note_progress();
  if (!writes.empty() || !remote.empty()) {
    outlet_.give_back(std::move(writes), std::move(remote));
  }
}

// No event is published twice, even if its entry is rolled back and applied again (rule 3). The first copy
// remains correct, because applying a committed entry always produces the same events.
void Applier::publish_events() {
  std::vector<chat::SharedEvent> events = std::exchange(events_, {});
  if (executed_ <= published_) {
    return;
  }
  std::erase_if(events, [this](const chat::SharedEvent& event) { return event->position <= published_; });
  published_ = executed_;
  outlet_.publish(published_, std::move(events));
}

void Applier::broke(const chat::StateError& error, bool needs_state) {
  // The entries applied so far are committed in Raft and stored in the log, so their results are valid even
  // if SQLite has rolled them back.
  answer();
  state_.reset();
  progress_.synced.store(0, std::memory_order_release);  // The file may be replaced before it is reopened.
  is_behind_ = false;
  open_since_.reset();
  reopen_at_ = now_ + reopen_delay_;
  reopen_delay_ = std::min(2 * reopen_delay_, kLongestReopenDelay);
  fail_copy(error.what);
  is_damaged_ = is_damaged_ || error.is_damaged;
  tell(
      {.why = error.what, .needs_state = needs_state || error.is_given_up, .is_given_up = error.is_given_up});
  // This node cannot answer linearizable reads without its state (rule 16).
  fail_waiting_reads(base::NodeTrouble::state_failed,
                     "This node cannot apply what is committed: " + error.what);
}

void Applier::tell(ApplyTrouble trouble) {
  trouble.needs_state = trouble.needs_state || is_damaged_;
  outlet_.cannot_apply(trouble);
}

// A state with a corrupt page stays in use until a snapshot arrives, because its other pages are still valid.
void Applier::look_at_file() {
  next_look_ = now_ + kLookEvery;
  progress_.reusable_bytes.store(state_->reusable_bytes(), std::memory_order_relaxed);
  if (!is_damaged_ && !is_behind_ && state_->is_damaged()) {
    is_damaged_ = true;
    tell({});
  }
}

bool Applier::commit() {
  open_since_.reset();
  if (auto done = state_->commit(); !done) {
    broke(done.error());
    return false;
  }
  if (auto done = state_->checkpoint_if_due(); !done) {
    broke(done.error());
    return false;
  }
  reopen_delay_ = limits_.reopen_after;
  note_progress();
  return true;
}

void Applier::serve(ReadyReads reads, SteadyTime now) {
  now_ = now;
  if (!state_ || is_behind_) {
    for (PendingRead& read : reads.reads) {
      fail(read, base::NodeTrouble::state_failed, "This node cannot apply what is committed.");
    }
    return;
  }
  waiting_reads_.push_back(std::move(reads));
  thin_probes();
}

void Applier::serve_stale(PendingRead read, SteadyTime now) {
  now_ = now;
  if (read.deadline <= now) {
    fail(read, base::Code::deadline_exceeded, "DEADLINE_EXCEEDED", "The read was not answered in time.");
    return;
  }
  // If the commit fails, the read still runs. It then sees older data, and its response reports that age.
  if (state_ && state_->uncommitted_entries() > 0 && commit()) {
    serve_ready();
  }
  read.needs = base::Position(progress_.committed.load(std::memory_order_relaxed));
  outlet_.read(std::move(read));
}

void Applier::serve_ready() {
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
  std::vector<ReadyReads> left;
  for (ReadyReads& group : waiting_reads_) {
    if (group.position > readable) {
      left.push_back(std::move(group));
      continue;
    }
    freshness_.as_of(group.asked_at);
    for (PendingRead& read : group.reads) {
      read.needs = group.position;
      outlet_.read(std::move(read));
    }
  }
  waiting_reads_ = std::move(left);
}

SteadyTime Applier::next_wakeup(SteadyTime now) const {
  if (is_behind_) {
    return now;
  }
  SteadyTime next = now + std::chrono::seconds(1);
  if (open_since_) {
    next = std::min(next, *open_since_ + commit_after());
  }
  if (reopen_at_) {
    next = std::min(next, *reopen_at_);
  }
  if (copying_ && !open_since_) {
    next = std::min(next, copying_->next_step);
  }
  if (state_ && state_->wants_recount()) {
    next = std::min(next, next_count_);
  }
  return next;
}

void Applier::idle(SteadyTime now) {
  now_ = now;
  serve_ready();
  const bool is_due = open_since_ && now - *open_since_ >= commit_after();
  if (state_ && (is_due || state_->wants_commit()) && commit()) {
    serve_ready();
  }
  if (!state_ && reopen_at_ && now >= *reopen_at_) {
    try_reopen(now);
  } else if (is_behind_) {
    catch_up();
  }
  copy_on();
  if (state_ && now >= next_look_) {
    look_at_file();
  }
  count_on();
  const auto is_late = [now](const PendingRead& read) { return read.deadline <= now; };
  for (ReadyReads& group : waiting_reads_) {
    for (PendingRead& read : group.reads) {
      if (is_late(read)) {
        fail(read, base::Code::deadline_exceeded, "DEADLINE_EXCEEDED", "The read was not answered in time.");
      }
    }
    std::erase_if(group.reads, is_late);
  }
  thin_probes();
}

// A probe arrives every half second, so probes pile up while the state lags. This keeps only two: the oldest,
// which the state will satisfy first, and the newest, which gives the lowest age.
void Applier::thin_probes() {
  const auto oldest = std::ranges::find_if(waiting_reads_, is_probe);
  const auto newest = std::ranges::find_if(waiting_reads_.rbegin(), waiting_reads_.rend(), is_probe);
  if (oldest != waiting_reads_.end() && oldest != std::prev(newest.base())) {
    const auto between = std::remove_if(std::next(oldest), std::prev(newest.base()), is_probe);
    waiting_reads_.erase(between, std::prev(newest.base()));
  }
}

// An operator who repaired the disk may have put a different file in the state's place. Such a file is
// rejected here. It is not moved aside, because readers may have it open.
chat::StateResult<std::unique_ptr<chat::StateMachine>> Applier::open_again() const {
  if (is_given_up_) {
    return std::unexpected(given_up());
  }
  auto opened = chat::StateMachine::open(file_.options());
  if (!opened) {
    return opened;
  }
  const base::Position applied = (*opened)->applied();
  if (is_of_another_cluster(applied, (*opened)->cluster_id().value_or(base::ClusterId{}),
                            outlet_.cluster_id())) {
    return std::unexpected(chat::StateError{
        .what =
            file_.options().path +
            " is the state of another cluster. Move it away: this node's own is made again from the log"});
  }
  // A state must never be ahead of its log (rule 3). Entries up to `received_` are known to be stored, so the
  // log needs checking only beyond that position.
  if (applied > received_) {
    const auto entries = outlet_.read_log(applied);
    if (!entries || entries->empty()) {
      return std::unexpected(chat::StateError{
          .what = entries
                      ? fmt::format("{} has applied entry {}, and this node's log does not go as far. Is it "
                                    "another node's, or is the log an old copy?",
                                    file_.options().path, applied.value())
                      : entries.error()});
    }
  }
  return opened;
}

void Applier::try_reopen(SteadyTime now) {
  auto opened = open_again();
  if (!opened) {
    reopen_at_ = now + reopen_delay_;
    reopen_delay_ = std::min(2 * reopen_delay_, kLongestReopenDelay);
    is_damaged_ = is_damaged_ || opened.error().is_damaged;
    tell({.why = opened.error().what,
          .needs_state = opened.error().is_given_up,
          .is_given_up = opened.error().is_given_up});
    return;
  }
  state_ = std::move(*opened);
  is_behind_ = true;
  reopen_at_.reset();
  file_.opened();
  // A state that could not be opened at startup may be ahead of the entries received since. The events of the
  // entries in between can then only be replayed from its tables.
  if (state_->applied() > executed_) {
    executed_ = state_->applied();
    published_ = executed_;
    outlet_.skip_to(executed_);
  }
  catch_up();
  if (is_behind_) {
    tell({.why = "the state was opened again, and is being brought up to date from the log"});
  }
}

// Replays only one batch of entries per call. Rebuilding a state can take minutes, and neither stale reads
// nor a shutdown should wait that long.
void Applier::catch_up() {
  if (state_->applied() < received_ && !run_from_log()) {
    return;
  }
  if (state_->applied() < received_) {
    return;
  }
  is_behind_ = false;
  note_progress();
  tell({});
}

bool Applier::run_from_log() {
  auto entries = outlet_.read_log(state_->applied().next());
  if (!entries) {
    broke({.what = entries.error()});
    return false;
  }
  if (entries->empty()) {
    broke({.what = "the log no longer has the entries after the state: another node's state is needed"},
          true);
    return false;
  }
  for (const raft::Entry& entry : *entries) {
    if (entry.index > received_) {
      break;
    }
    auto applied = run_entry(*state_, entry);
    if (!applied) {
      broke(applied.error());
      return false;
    }
    // Entries that were applied before the failure still count as applied, so `executed_` never decreases.
    executed_ = std::max(executed_, entry.index);
    std::ranges::move(applied->events, std::back_inserter(events_));
  }
  publish_events();
  return commit();
}

// Every entry that was applied to the old state is either in the new state or replayed from the log. No
// result or event is delivered twice.
void Applier::change_state(const StateChange& change, SteadyTime now) {
  now_ = now;
  answer();
  fail_copy("another state takes the place of this one");
  state_.reset();
  progress_.synced.store(0, std::memory_order_release);
  is_behind_ = false;
  open_since_.reset();
  counted_ = {};
  is_given_up_ = false;
  is_damaged_ = false;
  received_ = std::max(received_, change.position);
  file_.change_to(change.file);
  try_reopen(now);
}

// ---- Hashing the rows, for comparison with other nodes ----

// Hashes the rows in small steps, so that no write waits long. Under load the steps are less frequent, but
// they continue so that the hash is eventually finished.
void Applier::count_on() {
  if (!state_ || is_behind_ || now_ < next_count_ || !state_->wants_recount()) {
    return;
  }
  next_count_ = now_ + (open_since_ ? kCountEveryUnderLoad : kCountEvery);
  if (const auto step = state_->recount_some(kRowsPerStep); !step) {
    broke(step.error());
    return;
  }
  for (const chat::CountedState& state : state_->take_counted()) {
    counted_ = state.position;
    outlet_.counted(state);
  }
}

void Applier::give_up_state(base::Position counted_at, SteadyTime now) {
  now_ = now;
  // The hash may belong to a file that a snapshot has replaced since.
  if (counted_at > counted_) {
    return;
  }
  is_given_up_ = true;
  if (state_) {
    // If the mark cannot be written, for example to a full disk, only this process run knows that the state
    // has diverged.
    [[maybe_unused]] const auto marked = state_->give_up();
    broke(given_up());
  }
  file_.opened();  // Makes readers reopen the file and see the mark.
}

// ---- Copying the state, for a snapshot or a backup ----

void Applier::copy_state(std::uint64_t id, const std::string& file, SteadyTime now) {
  now_ = now;
  constexpr const char* kForAnother = "the state is being copied for another node";
  if (copying_ && id == kBackupCopy) {
    outlet_.copied({.id = id, .position = {}, .size_bytes = 0, .why = kForAnother});
    return;
  }
  fail_copy(kForAnother);
  copying_ = Copying{.id = id, .path = file_.path_of(file), .next_step = now};
  if (!state_ || is_behind_) {
    fail_copy("this node cannot apply what is committed");
  } else if (auto lacking = outlet_.lacks_room(state_->size_bytes())) {
    fail_copy(*std::move(lacking), state_->size_bytes());
  } else if (const auto begun = state_->begin_copy(copying_->path); !begun) {
    fail_copy(begun.error().what);
  }
}

// The copy advances only while no transaction is open, so it waits for the next commit.
void Applier::copy_on() {
  if (!copying_ || !state_ || open_since_ || now_ < copying_->next_step) {
    return;
  }
  copying_->next_step = now_ + kStepEvery;
  if (auto lacking = outlet_.lacks_room(0)) {
    fail_copy(*std::move(lacking), state_->size_bytes());
  } else if (const auto copied = state_->copy_some(kPagesPerStep); !copied) {
    fail_copy(copied.error().what);
  } else if (*copied) {
    end_copy(**copied);
  }
}

void Applier::end_copy(base::Position position) {
  const Copying done = *std::exchange(copying_, std::nullopt);
  outlet_.copied({.id = done.id, .position = position, .size_bytes = state_->size_bytes(), .why = {}});
}

void Applier::fail_copy(std::string why, std::uint64_t lacks_bytes) {
  if (!copying_) {
    return;
  }
  const Copying failed = *std::exchange(copying_, std::nullopt);
  if (state_) {
    state_->drop_copy();
  }
  outlet_.copied({.id = failed.id, .position = {}, .size_bytes = lacks_bytes, .why = std::move(why)});
}

void Applier::note_progress() {
  if (!state_) {
    return;
  }
  // A reopened state may be ahead of the received entries, but the core loop must not see a position that it
  // has not delivered. The state may also be behind results that were already sent, but the published
  // position must not decrease.
  const std::uint64_t applied = std::min(state_->applied(), received_).value();
  progress_.applied.store(std::max(progress_.applied.load(std::memory_order_relaxed), applied),
                          std::memory_order_release);
  progress_.synced.store(std::min(state_->checkpointed(), received_).value(), std::memory_order_release);
  if (state_->uncommitted_entries() == 0) {
    progress_.committed.store(
        std::max(progress_.committed.load(std::memory_order_relaxed), state_->applied().value()),
        std::memory_order_release);
  }
  const chat::Stamp stamp = state_->last_stamp();
  progress_.cluster_time_ms.store(stamp.cluster_time_ms, std::memory_order_relaxed);
  progress_.wall_unix_ms.store(stamp.wall_unix_ms, std::memory_order_relaxed);
  if (state_->take_news_of_blobs()) {
    outlet_.blobs_changed(state_->applied());
  }
  progress_.format.store(state_->format(), std::memory_order_relaxed);
  progress_.has_sweep_work.store(state_->has_sweep_work(), std::memory_order_relaxed);
  progress_.next_expiry_ms.store(state_->next_expiry_cluster_time_ms().value_or(INT64_MAX),
                                 std::memory_order_relaxed);
}

void Applier::stop() {
  if (state_ && commit()) {
    serve_ready();
  }
  abandon();
}

void Applier::abandon() {
  fail_waiting_reads(base::NodeTrouble::shutting_down, "This node is shutting down.");
  state_.reset();
  is_behind_ = false;
}

void Applier::fail_waiting_reads(base::NodeTrouble trouble, const std::string& message) {
  for (ReadyReads& group : std::exchange(waiting_reads_, {})) {
    for (PendingRead& read : group.reads) {
      fail(read, trouble, message);
    }
  }
}

}  // namespace parley::node
