#include "node/applier.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/ensure.h"
#include "node/entry_run.h"
#include "node/read_router.h"
#include "node/state_origin.h"
#include "node/write_router.h"
#include "raft/codec.h"

namespace parley::node {
namespace {

// Few enough that the first of them does not wait long for its answer, enough to tell the watches in one go.
constexpr std::size_t kEntriesPerAnswer = 128;
constexpr std::chrono::milliseconds kLongestReopenDelay{30'000};
constexpr std::chrono::milliseconds kStepEvery{4};
constexpr std::chrono::seconds kLookEvery{1};  // at the file
constexpr int kPagesPerStep = 512;             // of a copy: 2 MiB, about a millisecond between two commits
constexpr int kRowsPerStep = 500;  // of a count: a quarter of a millisecond, a few if the disk is asked
constexpr std::chrono::milliseconds kCountEvery{2};
constexpr std::chrono::milliseconds kCountEveryUnderLoad{20};

chat::StateError given_up() {
  return {.what = "its data are not those that most nodes have; it takes theirs", .is_given_up = true};
}

// Its reads were answered or are too late, or it never had any: it only tells how fresh the state is.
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
  // A state that was opened late may be ahead of what has come.
  if (item.entry.index <= state_->applied()) {
    executed_ = std::max(executed_, item.entry.index);
    // Who waits for the result of one asks again: it was another life of this state that had it.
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

// Events first: a watch that begins "from now" after an acknowledgement does not show what was acknowledged.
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
      // A commit that fails takes nothing back from this entry's writer, who has its result.
      if (state_->uncommitted_entries() >= limits_.commit_entries) {
        // Told before it can be read: what is replayed to a watch is never past the end of its session.
        answer();
        static_cast<void>(commit());
      }
      continue;
    }
    // The entry is in the log, and is run from there in its turn; its result is asked for again where
    // somebody can apply it.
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

// Rule 3: what was given out once is never given out again, whatever was rolled back since; being committed
// and stored in the log, it comes out the same when it is run again.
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
  // What ran before is committed and stored: its results hold, whatever was rolled back here.
  answer();
  state_.reset();
  progress_.synced.store(0, std::memory_order_release);  // the file may come back as another one
  is_behind_ = false;
  open_since_.reset();
  reopen_at_ = now_ + reopen_delay_;
  reopen_delay_ = std::min(2 * reopen_delay_, kLongestReopenDelay);
  fail_copy(error.what);
  is_damaged_ = is_damaged_ || error.is_damaged;
  tell(
      {.why = error.what, .needs_state = needs_state || error.is_given_up, .is_given_up = error.is_given_up});
  // Linearizable reads cannot be answered here (rule 16).
  fail_waiting_reads(base::NodeTrouble::state_failed,
                     "This node cannot apply what is committed: " + error.what);
}

void Applier::tell(ApplyTrouble trouble) {
  trouble.needs_state = trouble.needs_state || is_damaged_;
  outlet_.cannot_apply(trouble);
}

// What is not damaged is of use until another's state has come.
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
  // A failed commit does not stand in the way: the snapshot is older then, and its age says so.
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

// A probe comes every half a second. While the state does not follow, the oldest that waits is the first to
// be true of it, the newest tells most, and those between are not worth keeping.
void Applier::thin_probes() {
  const auto oldest = std::ranges::find_if(waiting_reads_, is_probe);
  const auto newest = std::ranges::find_if(waiting_reads_.rbegin(), waiting_reads_.rend(), is_probe);
  if (oldest != waiting_reads_.end() && oldest != std::prev(newest.base())) {
    const auto between = std::remove_if(std::next(oldest), std::prev(newest.base()), is_probe);
    waiting_reads_.erase(between, std::prev(newest.base()));
  }
}

// Whoever mended the disk may have put another file in the state's place. Readers may have it open: it is not
// moved, and not used.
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
  // What came was stored; beyond it, the log itself must have what the state has run (rule 3).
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
  // It could not be opened at the start, and is ahead of what has come: what it ran is only in its tables.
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

// One portion: a state that is made again takes minutes, in which stale reads want their answers, and the end
// of the node is not to wait.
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
    // What ran before it was lost with an earlier state, ran.
    executed_ = std::max(executed_, entry.index);
    std::ranges::move(applied->events, std::back_inserter(events_));
  }
  publish_events();
  return commit();
}

// What ran in the old one is in the new one, or comes from the log again: no result and no event is given out
// twice.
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

// ---- the rows compared with those of others ----

// In small steps, so that no reply waits for long; under load a few of them, so that it comes to its end.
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
  // Another file may have taken its place meanwhile.
  if (counted_at > counted_) {
    return;
  }
  is_given_up_ = true;
  if (state_) {
    // On a disk that takes nothing more, this process remembers it alone.
    [[maybe_unused]] const auto marked = state_->give_up();
    broke(given_up());
  }
  file_.opened();  // whoever reads it looks again
}

// ---- a copy for another node, or a backup ----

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

// Between commits: a transaction that is open for long has its turn first.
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
  // A state that was opened late may be ahead of what has come; the core counts what it has given out.
  // A state that was opened anew may be behind what was given out and answered: that is never taken back.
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
