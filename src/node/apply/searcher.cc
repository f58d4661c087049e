#include "node/apply/searcher.h"

#include <spdlog/spdlog.h>

#include "chat/model/errors.h"
#include "node/storage/snapshot_files.h"
#include "node/util/purge_timer.h"
#include "node/util/thread_name.h"

namespace parley::node {
namespace {

constexpr std::size_t kMaxQueuedSearches = 64;
constexpr std::chrono::seconds kIndexPollInterval{1};
constexpr std::chrono::seconds kIndexRetryDelay{10};
// After this long, a search stops updating the index, and returns results that may be incomplete.
constexpr std::chrono::milliseconds kMaxIndexCatchUpTime{700};
// The node counts as busy if it has applied more entries than this since the last poll. A busy node postpones
// indexing new messages, and indexes only changes to the messages that are already in the index.
constexpr std::uint64_t kBusyEntries = 100;
constexpr std::chrono::seconds kPurgeTimeAtStop{1};

}  // namespace

Searcher::Searcher(const LiveStateFile& file, const ApplyProgress& progress, Ports ports)
    : file_(file),
      progress_(progress),
      ports_(std::move(ports)),
      queue_(kMaxQueuedSearches),
      index_(file.path_of(kSearchFile)),
      thread_([this](const std::stop_token& stop) { run(stop); }) {}

void Searcher::submit(PendingSearch search) {
  if (auto rejected = queue_.push(std::move(search))) {
    rejected->done(
        std::unexpected(base::refused(base::Code::resource_exhausted, "OVERLOADED",
                                      "This node is busy: too many searches are queued. Try again.")));
  }
}

void Searcher::stop() {
  std::vector<PendingSearch> waiting = queue_.close();
  thread_ = {};
  for (PendingSearch& search : waiting) {
    search.done(
        std::unexpected(base::refused(base::NodeProblem::shutting_down, "This node is shutting down.")));
  }
}

void Searcher::run(const std::stop_token& stop) {
  set_thread_name("search");
  using Clock = std::chrono::steady_clock;
  auto next_poll = Clock::now() + kIndexPollInterval;
  PurgeTimer recheck_timer(kPurgeInterval, Clock::now());
  std::uint64_t applied_at_last_poll = 0;
  bool has_work = false;
  bool is_busy = false;
  // Set when a search got incomplete results. New messages are then indexed even if the node is busy.
  bool must_catch_up = false;
  while (!stop.stop_requested()) {
    if (auto search = queue_.pop_until(has_work || is_purge_due() ? Clock::now() : next_poll)) {
      auto found = run_search(*search);
      must_catch_up = must_catch_up || (found && !found->is_complete);
      search->done(std::move(found));
    }
    if (Clock::now() >= next_poll) {
      next_poll = Clock::now() + kIndexPollInterval;
      const std::uint64_t applied = progress_.applied;
      is_busy = applied > std::exchange(applied_at_last_poll, applied) + kBusyEntries;
      if (recheck_timer.take_due_round(Clock::now())) {
        index_.begin_recheck();
        complete_at_ = 0;
      }
      has_work = progress_.committed != complete_at_ || !index_.has_file();
      if (!has_work) {
        // Close the connection to the state while the index is idle. If the state file is replaced, an open
        // connection would keep the old file's space in use.
        reader_.reset();
      }
    }
    if (has_work) {
      const auto progress = index_step(is_busy && !must_catch_up ? Scope::changes_only : Scope::everything);
      has_work = progress && *progress != Progress::complete && ports_.has_space();
      must_catch_up = must_catch_up && has_work && *progress == Progress::behind;
      if (!progress && !is_state_broken(progress.error())) {
        spdlog::warn("{}", progress.error().message);
        next_poll = Clock::now() + kIndexRetryDelay;
      }
    }
    if (is_purge_due()) {
      purge_step();
    }
  }
  purge_before_stop();
}

bool Searcher::is_purge_due() const {
  return purge_schedule_.is_due(std::chrono::steady_clock::now()) && index_.needs_purge() &&
         ports_.has_space();
}

void Searcher::purge_step() {
  const auto began = std::chrono::steady_clock::now();
  const auto has_more = index_.purge_step();
  purge_schedule_.on_step(began, std::chrono::steady_clock::now(), has_more.value_or(false));
  if (!has_more) {
    spdlog::warn("{}", has_more.error().message);
    complete_at_ = 0;  // Forces another indexing step, which reopens the index.
  }
}

// Purges deleted words without waiting for the schedule, because the node may stay stopped for a long time.
void Searcher::purge_before_stop() {
  const auto until = std::chrono::steady_clock::now() + kPurgeTimeAtStop;
  const auto may_continue = [&] { return std::chrono::steady_clock::now() < until && ports_.has_space(); };
  bool has_changes = index_.has_file() && progress_.committed != complete_at_;
  while (has_changes && may_continue()) {
    has_changes = index_step(Scope::changes_only).value_or(Progress::complete) != Progress::complete;
  }
  while (index_.needs_purge() && may_continue()) {
    purge_step();
  }
}

base::Result<void> Searcher::begin_read_snapshot() {
  const std::uint64_t committed = progress_.committed;
  if (committed == 0) {
    return std::unexpected(chat::state_unreadable("it is empty"));
  }
  if (const std::uint64_t newest = file_.generation();
      std::exchange(file_generation_, newest) != newest || !reader_) {
    reader_.reset();
    auto opened = file_.open_reader();
    if (!opened) {
      return std::unexpected(chat::state_unreadable(opened.error().what));
    }
    reader_ = *std::move(opened);
  }
  if (!reader_->begin() || reader_->cluster_id() != ports_.cluster_id() ||
      reader_->applied().value() < committed) {
    reader_.reset();
    return std::unexpected(chat::state_unreadable("it is being rebuilt"));
  }
  return {};
}

base::Result<Searcher::Progress> Searcher::index_step(Scope scope) {
  if (!ports_.has_space()) {
    // Close the connection to the state. If the state file has been replaced, an open connection would keep
    // the old file's space in use.
    reader_.reset();
    return Progress::behind;
  }
  if (const auto begun = begin_read_snapshot(); !begun) {
    return std::unexpected(begun.error());
  }
  auto progress = index_.advance(*reader_, scope);
  complete_at_ =
      scope == Scope::everything && progress == Progress::complete ? reader_->applied().value() : 0;
  reader_->end();
  return progress;
}

base::Result<SearchResults> Searcher::run_search(const PendingSearch& search) {
  const auto began = std::chrono::steady_clock::now();
  if (began >= search.deadline) {
    return std::unexpected(
        base::refused(base::Code::deadline_exceeded, "DEADLINE_EXCEEDED", "The search timed out."));
  }
  auto progress = index_step();
  // If the step failed because the index file is damaged, it has deleted that file. Retry once, which starts
  // a new index.
  progress = progress ? progress : index_step();
  while (progress == Progress::behind && ports_.has_space() &&
         std::chrono::steady_clock::now() < began + kMaxIndexCatchUpTime) {
    progress = index_step();
  }
  if (const auto begun = progress ? begin_read_snapshot() : std::unexpected(progress.error()); !begun) {
    return std::unexpected(begun.error());
  }
  // The session is checked in the same read snapshot as the data (rule 4).
  const auto caller = reader_->session(search.session);
  auto hits = caller && *caller ? index_.find(*reader_, (*caller)->account, search.query, search.page)
                                : std::unexpected(caller ? chat::session_ended() : caller.error());
  reader_->end();
  if (!hits) {
    return std::unexpected(hits.error());
  }
  return SearchResults{*std::move(hits), *progress != Progress::behind, reader_->applied()};
}

}  // namespace parley::node
