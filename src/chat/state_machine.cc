#include "chat/state_machine.h"

#include <SQLiteCpp/Transaction.h>
#include <sqlite3.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <system_error>
#include <type_traits>
#include <utility>

#include "base/ensure.h"
#include "chat/apply/command_executor.h"
#include "chat/commands/command.h"
#include "chat/integrity/change_recorder.h"
#include "chat/integrity/state_hasher.h"
#include "chat/sqlite/background_checkpoint.h"
#include "chat/sqlite/checksum_vfs.h"
#include "chat/sqlite/page_checksums.h"
#include "chat/sqlite/sqlite.h"
#include "chat/sqlite/state_copy.h"
#include "chat/sqlite/unallocated_space.h"
#include "chat/tables/schema.h"
#include "chat/tables/store.h"

namespace parley::chat {
namespace {

// The size of one generation of each row cache. A row cache is a BoundedCache, which keeps a young and an old
// generation, so the cache can hold twice this many rows.
constexpr std::size_t kWriterCacheRows = 100'000;
// A checkpoint runs in the background only if it has more than this much to copy.
constexpr std::uint64_t kMinBackgroundCheckpointBytes = 1024 * 1024;
// Once SQLite's WAL is this many times larger than the checkpoint threshold
// (StateOptions::checkpoint_wal_size_bytes), the apply thread pauses to checkpoint and empty the WAL. This
// limits the WAL's size, unless a read outlasts kLongReaderWait_ms: the WAL cannot be emptied during a read,
// and the apply thread waits no longer than that.
constexpr int kBlockingCheckpointFactor = 4;
// After a checkpoint has copied all of SQLite's WAL, SQLite can *restart* the WAL, which means writing it
// from the beginning again. Readers can prevent that. The next checkpoint then waits until the part of the
// WAL that is not copied yet exceeds (checkpoint threshold / kCheckpointRetryDivisor) bytes.
constexpr int kCheckpointRetryDivisor = 4;
// How long a checkpoint waits for the reads in progress. SQLite cannot restart a WAL that is being read, so
// without a wait, overlapping reads could prevent the restart forever. The short wait is enough for ordinary
// reads. The long wait applies once the WAL has reached the size that kBlockingCheckpointFactor sets, and is
// enough for all but the slowest searches.
constexpr int kShortReaderWait_ms = 20;
constexpr int kLongReaderWait_ms = 1'000;

std::unexpected<StateError> failed(StateError error) { return std::unexpected(std::move(error)); }

}  // namespace

struct StateMachine::State {
  State(std::unique_ptr<SQLite::Database> opened, StateOptions state_options,
        const FormatLimits& format_limits)
      : options(std::move(state_options)),
        db(std::move(opened)),
        limits(format_limits),
        store(*db, kWriterCacheRows),
        recorder(db->getHandle(), options.journal),
        hasher(*db, store.hints, recorder) {
    sqlite3_wal_hook(
        db->getHandle(),
        [](void* self, sqlite3*, const char*, int frames) {
          static_cast<State*>(self)->on_wal_grown(frames);
          return SQLITE_OK;
        },
        this);
    page_size_bytes = static_cast<std::uint64_t>(db->execAndGet("PRAGMA page_size").getInt64());
  }

  void on_wal_grown(int frames) {
    if (frames < wal_frames) {  // SQLite has restarted its WAL, so all earlier frames were checkpointed.
      on_wal_restarted();
    }
    wal_frames = frames;
  }
  void on_wal_restarted() {
    wal_frames = 0;
    checkpointed_frames = 0;
    waited_at_frames = 0;
    ++wal_generation;
  }

  // Runs `work` and converts its exceptions to a StateError. On any error, rolls back all changes since the
  // last commit.
  template <class Work>
  auto run_or_roll_back(Work work) -> StateResult<decltype(work())> {
    if (fatal_error) {
      return failed(*fatal_error);
    }
    StateError error;
    try {
      if constexpr (std::is_void_v<decltype(work())>) {
        work();
        return {};
      } else {
        return work();
      }
    } catch (const SQLite::Exception& exception) {
      const SqliteFailure failure = to_failure(exception);
      error = failure.error;
      if (failure.sync_failed) {
        fatal_error = error;
      }
    } catch (const StateException& exception) {
      error = exception.error;
    }
    roll_back();
    return failed(std::move(error));
  }

  // Runs a step of copying the state. An error cancels the copy, but does not roll back the state.
  template <class Work>
  auto run_copy_step(Work work) -> StateResult<decltype(work())> {
    StateError error;
    try {
      if constexpr (std::is_void_v<decltype(work())>) {
        work();
        return {};
      } else {
        return work();
      }
    } catch (const SQLite::Exception& exception) {
      error = to_failure(exception).error;
    } catch (const StateException& exception) {
      error = exception.error;
    }
    copy.reset();
    return failed(std::move(error));
  }

  // Runs `query` for a method that cannot return an error. Keeps any error in `fatal_error`, so that the next
  // method that can return an error reports it.
  template <class Work>
  auto query_or_defer_error(Work query) -> StateResult<decltype(query())> {
    auto value = run_or_roll_back(query);
    if (!value && !fatal_error) {
      fatal_error = value.error();
    }
    return value;
  }

  void begin_transaction() {
    if (!in_transaction) {
      db->exec("BEGIN IMMEDIATE");
      in_transaction = true;
    }
  }

  void commit_transaction() {
    if (!options.disk) {
      db->exec("COMMIT");
      return;
    }
    const std::string path = file();
    options.disk->set_committing(path, true);
    const int code = db->tryExec("COMMIT");
    options.disk->set_committing(path, false);
    db->check(code);
  }

  void roll_back() {
    try {
      if (sqlite3_get_autocommit(db->getHandle()) == 0) {
        db->exec("ROLLBACK");
      }
      in_transaction = false;
      reload();
    } catch (const SQLite::Exception& exception) {
      fatal_error = to_failure(exception).error;
    } catch (const StateException& exception) {
      fatal_error = exception.error;
    }
    uncommitted = 0;
  }

  void reload() {
    store.reload();
    recorder.reset(store.state_row.applied);
    hasher.reset(store.state_row, store.state_row_table.load_hash());
  }

  [[nodiscard]] std::string file() const { return sqlite3_db_filename(db->getHandle(), nullptr); }

  // Starts to verify page checksums. The stored checksums are outdated if an older release, which does not
  // maintain them, has written to the file. Such a release does not update the stored state hash either, so
  // the checksums are trusted only if that hash is up to date.
  void begin_verifying_pages() {
    if (!options.disk) {
      return;
    }
    if (page_size_bytes == PageChecksums::kPageBytes && db->execAndGet("PRAGMA auto_vacuum").getInt() == 0 &&
        std::cmp_less(db->execAndGet("PRAGMA page_count").getInt64(), kMaxClearablePages)) {
      options.disk->begin_clearing(file());
      next_page_to_clear = 0;
    }
    options.disk->begin_checking(file(),
                                 store.state_row_table.load_hash().position == store.state_row.applied);
    // Drops the cached pages, which were read without verification.
    sqlite3_db_release_memory(db->getHandle());
  }

  void advance(Position position, const Timestamp* timestamp) {
    base::ensure(position == store.state_row.applied.next(),
                 "entries must be applied in order, without a gap");
    begin_transaction();
    store.state_row.applied = position;
    if (timestamp != nullptr) {
      store.state_row.timestamp.cluster_time_ms =
          std::max(store.state_row.timestamp.cluster_time_ms, timestamp->cluster_time_ms);
      store.state_row.timestamp.wall_unix_ms = timestamp->wall_unix_ms;
    }
    ++uncommitted;
  }

  // Does nothing if the state has this format or a newer one.
  void raise_format_to(StateFormat needed) {
    if (needed > store.format) {
      raise_format(*db, std::exchange(store.format, needed), needed);
      store.tasks.clear_cache();  // Raising the format may have inserted a task.
    }
  }

  void commit() {
    if (uncommitted == 0) {
      return;
    }
    begin_transaction();
    store.flush_pending_rows();
    store.state_row_table.store(store.state_row, hasher.state_hash(store.state_row).value_or(StateHash{}));
    recorder.publish(store.state_row.applied);
    commit_transaction();
    in_transaction = false;
    uncommitted = 0;
  }

  // Runs a checkpoint on this thread. Returns whether all frames reached the database file, in which case
  // SQLite has also synced the file. A passive checkpoint never waits for readers.
  bool checkpoint(int mode, int reader_wait_ms = 0) {
    int frames = 0;
    int copied_frames = 0;
    const int usual_wait_ms = db->execAndGet("PRAGMA busy_timeout").getInt();
    sqlite3_busy_timeout(db->getHandle(), reader_wait_ms);
    const int code = sqlite3_wal_checkpoint_v2(db->getHandle(), nullptr, mode, &frames, &copied_frames);
    sqlite3_busy_timeout(db->getHandle(), usual_wait_ms);
    if (code != SQLITE_OK && (code & 0xff) != SQLITE_BUSY) {
      throw SQLite::Exception(db->getHandle(), code);
    }
    wal_frames = std::max(0, frames);
    checkpointed_frames = std::max(0, copied_frames);
    if (code == SQLITE_OK && mode == SQLITE_CHECKPOINT_TRUNCATE) {
      on_wal_restarted();
    }
    // Judge the result by the two numbers of frames, and not by `code`. SQLite can return SQLITE_BUSY even
    // after copying all frames, if a reader keeps the WAL from restarting. The numbers are negative if the
    // checkpoint could not run at all.
    if (frames < 0 || frames != copied_frames) {
      return false;
    }
    checkpointed = store.state_row.applied;
    return true;
  }

  // Starts a checkpoint on another thread and connection. Returns false if no thread could be created.
  //
  // SQLite 3.40 corrupts the database if the WAL restarts just as another connection starts a checkpoint.
  // SQLite restarts only a WAL that is fully checkpointed. A background checkpoint therefore starts only
  // while frames remain to be copied, and no other checkpoint runs at the same time, so the WAL cannot
  // restart at that moment.
  bool start_background_checkpoint() {
    base::ensure(!background_checkpoint && wal_frames > checkpointed_frames,
                 "a background checkpoint needs frames to copy, and must be the only checkpoint in progress");
    try {
      background_checkpoint = BackgroundCheckpoint{.position = store.state_row.applied,
                                                   .frames = wal_frames,
                                                   .wal_generation = wal_generation,
                                                   .result = std::async(std::launch::async, [to = options] {
                                                     return checkpoint_on_new_connection(to);
                                                   })};
    } catch (const std::system_error&) {
      return false;
    }
    frames_at_background_start = wal_frames - checkpointed_frames;
    return true;
  }
  // Whether the next checkpoint should run in the background. New commits arrive during a background
  // checkpoint, but normally add fewer frames than it copies. Each background checkpoint thus leaves fewer
  // frames to copy, until the apply thread can copy them quickly. `made_progress` is true if a background
  // checkpoint has just copied frames. If that checkpoint did not halve the number of frames left to copy,
  // another one would not help, so the apply thread copies the rest.
  [[nodiscard]] bool should_checkpoint_in_background(bool made_progress) const {
    const int remaining_frames = wal_frames - checkpointed_frames;
    return options.uses_background_checkpoints &&
           wal_exceeds(kMinBackgroundCheckpointBytes, checkpointed_frames) &&
           (!made_progress || remaining_frames < frames_at_background_start / 2);
  }
  // Collects the result of the background checkpoint. Returns whether it copied further frames of the current
  // WAL.
  bool finish_background_checkpoint() {
    BackgroundCheckpoint finished = *std::exchange(background_checkpoint, std::nullopt);
    const CheckpointResult outcome = finished.result.get();
    if (outcome.failure) {
      if (outcome.failure->sync_failed) {
        fatal_error = outcome.failure->error;
      }
      throw StateException{outcome.failure->error};
    }
    if (outcome.frames >= finished.frames) {
      checkpointed = std::max(checkpointed, finished.position);
    }
    if (finished.wal_generation != wal_generation || outcome.frames <= checkpointed_frames) {
      return false;
    }
    checkpointed_frames = outcome.frames;
    return true;
  }

  // Returns whether the frames of SQLite's WAL after `since_frame` take more than `size_bytes`.
  [[nodiscard]] bool wal_exceeds(std::uint64_t size_bytes, int since_frame) const {
    return static_cast<std::uint64_t>(std::max(0, wal_frames - since_frame)) * page_size_bytes > size_bytes;
  }

  StateOptions options;  // Declared before `db`, because `options.disk` must outlive the connection.
  std::unique_ptr<SQLite::Database> db;
  FormatLimits limits;
  Store store;
  ChangeRecorder recorder;
  StateHasher hasher;
  // An error after which the state file must be reopened. It is set when a sync, a rollback or
  // clear_some_pages() fails, and when a query in query_or_defer_error() fails.
  std::optional<StateError> fatal_error;
  bool in_transaction = false;
  std::uint64_t uncommitted = 0;
  Position checkpointed;
  int wal_frames = 0;
  int checkpointed_frames = 0;
  int waited_at_frames = 0;            // The size of the WAL when a checkpoint last waited for readers.
  int frames_at_background_start = 0;  // The frames left to copy when the last background checkpoint began.
  std::uint64_t wal_generation = 0;    // Increases each time that SQLite restarts its WAL.
  std::uint64_t page_size_bytes = 0;
  std::optional<std::size_t> next_page_to_clear;  // Empty if clear_some_pages() has nothing left to do.
  std::optional<StateCopy> copy;                  // Reads from `db`, so it must be destroyed before `db`.
  struct BackgroundCheckpoint {
    // The first `frames` frames of SQLite's WAL hold the effects of all entries up to this position.
    Position position;
    int frames = 0;
    std::uint64_t wal_generation = 0;
    std::future<CheckpointResult> result;
  };
  // Declared last, so that the destructor waits for the checkpoint thread before it destroys any other
  // member.
  std::optional<BackgroundCheckpoint> background_checkpoint;
};

StateMachine::StateMachine(std::unique_ptr<State> state) : state_(std::move(state)) {}
StateMachine::~StateMachine() = default;

StateResult<std::unique_ptr<StateMachine>> StateMachine::open(StateOptions options) {
  return open_for_test(std::move(options), FormatLimits{});
}

StateResult<std::unique_ptr<StateMachine>> StateMachine::open_for_test(StateOptions options,
                                                                       const FormatLimits& limits) {
  try {
    auto db = open_for_writing(options);
    prepare_schema(*db);
    require_not_diverged(*db);
    auto state = std::make_unique<State>(std::move(db), std::move(options), limits);
    state->reload();
    state->begin_verifying_pages();
    // A reader from before the file was reopened may still hold a read snapshot, which can block this
    // checkpoint. The next checkpoint then does the remaining work.
    (void)state->checkpoint(SQLITE_CHECKPOINT_PASSIVE);
    return std::unique_ptr<StateMachine>(new StateMachine(std::move(state)));
  } catch (const SQLite::Exception& exception) {
    return failed(to_failure(exception).error);
  } catch (const StateException& exception) {
    return failed(exception.error);
  }
}

Position StateMachine::applied() const { return state_->store.state_row.applied; }
Position StateMachine::checkpointed() const { return state_->checkpointed; }
StateFormat StateMachine::format() const { return state_->store.format; }
Timestamp StateMachine::last_timestamp() const { return state_->store.state_row.timestamp; }
std::uint64_t StateMachine::uncommitted_entries() const { return state_->uncommitted; }

std::optional<base::ClusterId> StateMachine::cluster_id() const {
  const auto& id = state_->store.state_row.cluster_id;
  return id.is_none() ? std::nullopt : std::optional(id);
}

std::optional<TokenKey> StateMachine::token_key() const {
  const StateRow& row = state_->store.state_row;
  return row.cluster_id.is_none() ? std::nullopt : std::optional(derive_token_key(row.seed));
}

std::string StateMachine::seed() const { return state_->store.state_row.seed; }

StateResult<void> StateMachine::apply_bootstrap(Position position, const base::ClusterId& cluster_id,
                                                std::string_view state_seed) {
  base::ensure(!cluster_id.is_none() && !state_seed.empty(),
               "the bootstrap entry must have a cluster id and a seed");
  return state_->run_or_roll_back([&] {
    state_->advance(position, nullptr);
    state_->store.state_row.cluster_id = cluster_id;
    state_->store.state_row.seed = state_seed;
  });
}

StateResult<void> StateMachine::apply_no_op(Position position) {
  return state_->run_or_roll_back([&] { state_->advance(position, nullptr); });
}

StateResult<void> StateMachine::reassign_to_cluster(const base::ClusterId& cluster_id, Position position) {
  base::ensure(position > applied(), "the new position must be after the applied position");
  return state_->run_or_roll_back([&] {
    state_->store.state_row.applied = Position(position.value() - 1);
    state_->advance(position, nullptr);
    state_->store.state_row.cluster_id = cluster_id;
    state_->raise_format_to(WriteRecord::kSinceFormat);
    state_->store.records.put(std::string(kRehearsalRecord), "1", position);
  });
}

StateResult<AppliedCommand> StateMachine::apply(Position position, const Timestamp& timestamp,
                                                std::string_view command) {
  const auto decoded = decode_command(command);
  if (!decoded) {
    return failed({.what = "entry " + std::to_string(position.value()) + ": " + decoded.error(),
                   .is_newer_format = true});
  }
  return state_->run_or_roll_back([&] {
    state_->advance(position, &timestamp);
    state_->raise_format_to(required_format(*decoded));
    CommandExecutor executor(state_->store, state_->limits, position);
    AppliedCommand applied{.result = executor.run(*decoded), .events = executor.take_events()};
    if (std::holds_alternative<CompareStates>(*decoded)) {
      state_->store.flush_pending_rows();
      state_->hasher.request_rehash(state_->store.state_row);
    }
    return applied;
  });
}

StateResult<void> StateMachine::commit() {
  return state_->run_or_roll_back([&] { state_->commit(); });
}

StateResult<bool> StateMachine::checkpoint_if_due() {
  return state_->run_or_roll_back([&] {
    State& state = *state_;
    const std::uint64_t limit = state.options.checkpoint_wal_size_bytes;
    // SQLite's WAL grows to several times `limit` if the disk cannot keep up, or if a reader holds an old
    // read snapshot.
    const bool must_shrink = state.wal_exceeds(limit * kBlockingCheckpointFactor, 0) &&
                             state.wal_exceeds(limit, state.waited_at_frames);
    if (state.background_checkpoint && !must_shrink && !is_background_checkpoint_done()) {
      return false;
    }
    const bool made_progress = state.background_checkpoint && state.finish_background_checkpoint();
    const bool has_outgrown_limit =
        state.wal_exceeds(limit, 0) &&
        state.wal_exceeds(limit / kCheckpointRetryDivisor, state.checkpointed_frames);
    if (state.uncommitted != 0 || !(must_shrink || made_progress || has_outgrown_limit)) {
      // A checkpoint cannot run inside a transaction. If no transaction is open, a checkpoint is due only if
      // SQLite's WAL exceeds the limit, or if a background checkpoint has just made progress and the
      // remaining frames must be copied.
      return false;
    }
    if (must_shrink) {
      // This checkpoint waits for readers to finish, but a slow reader may outlast the wait. Record the WAL's
      // size, so that the next such wait happens only after the WAL has grown by another `limit` bytes.
      state.waited_at_frames = state.wal_frames;
      return state.checkpoint(SQLITE_CHECKPOINT_TRUNCATE, kLongReaderWait_ms);
    }
    if (state.should_checkpoint_in_background(made_progress) && state.start_background_checkpoint()) {
      return false;
    }
    return state.checkpoint(SQLITE_CHECKPOINT_RESTART, kShortReaderWait_ms);
  });
}

StateResult<bool> StateMachine::clear_some_pages(std::uint32_t max_pages) {
  return state_->run_or_roll_back([&] {
    std::optional<std::size_t>& next = state_->next_page_to_clear;
    if (next && !state_->background_checkpoint) {
      const auto has_more = ChecksumVfs::clear_stored_pages(*state_->db->getHandle(), *next, max_pages);
      if (!has_more) {
        // clear_stored_pages() syncs the state file, and the error may come from that sync. A failed sync may
        // also lose pages that an unfinished checkpoint has written to the file. So treat the error as fatal,
        // which means that the file must be reopened.
        state_->fatal_error = {
            .what = std::string("cannot purge the state: ") + sqlite3_errstr(has_more.error()),
            .is_disk_full = has_more.error() == SQLITE_FULL};
        throw StateException{*state_->fatal_error};
      }
      next = *has_more ? std::optional(*next + max_pages) : std::nullopt;
    }
    return !next;
  });
}

StateResult<bool> StateMachine::purge_wal() {
  return state_->run_or_roll_back([&] {
    State& state = *state_;
    if (state.in_transaction) {
      return false;
    }
    if (state.background_checkpoint) {
      state.finish_background_checkpoint();
    }
    const std::uint64_t generation = state.wal_generation;
    state.checkpoint(SQLITE_CHECKPOINT_TRUNCATE, kShortReaderWait_ms);
    if (state.wal_generation == generation) {
      return false;
    }
    // Drop the cached pages. They may still hold deleted rows, which a later write would copy to the WAL.
    sqlite3_db_release_memory(state.db->getHandle());
    // Start a new WAL with a write that changes nothing. An empty WAL has no header, and ChecksumVfs needs
    // that header to tell whether the stored page checksums are current. If the state were reopened with an
    // empty WAL, the VFS would discard the checksums.
    const std::string version = state.db->execAndGet("PRAGMA user_version").getString();
    state.db->exec("PRAGMA user_version = " + version);
    return true;
  });
}

StateResult<void> StateMachine::begin_copy(const std::string& path) {
  base::ensure(!state_->copy, "only one copy of the state can be in progress at a time");
  return state_->run_copy_step([&] {
    StateOptions to = state_->options;
    to.path = path;
    state_->copy.emplace(*state_->db, to);
  });
}

StateResult<std::optional<Position>> StateMachine::copy_some(int max_pages) {
  base::ensure(state_->copy.has_value(), "copy_some() requires a copy in progress");
  return state_->run_copy_step([&]() -> std::optional<Position> {
    if (state_->in_transaction || !state_->copy->step(max_pages)) {
      return std::nullopt;
    }
    state_->copy.reset();
    return state_->store.state_row.applied;
  });
}

std::uint64_t StateMachine::size_bytes() const {
  const auto pages = state_->query_or_defer_error(
      [&] { return static_cast<std::uint64_t>(state_->db->execAndGet("PRAGMA page_count").getInt64()); });
  return pages.value_or(0) * state_->page_size_bytes;
}

std::uint64_t StateMachine::reusable_bytes() const {
  const auto pages = state_->query_or_defer_error(
      [&] { return static_cast<std::uint64_t>(state_->db->execAndGet("PRAGMA freelist_count").getInt64()); });
  return pages.value_or(0) * state_->page_size_bytes;
}

bool StateMachine::is_background_checkpoint_done() const {
  return state_->background_checkpoint &&
         state_->background_checkpoint->result.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
}

bool StateMachine::is_copying() const { return state_->copy.has_value(); }
bool StateMachine::is_damaged() const {
  return state_->options.disk && state_->options.disk->is_damaged(state_->file());
}
void StateMachine::cancel_copy() { state_->copy.reset(); }

std::optional<StateHash> StateMachine::hash() const {
  auto hash = state_->hasher.state_hash(state_->store.state_row);
  if (hash) {
    hash->value += state_->store.pending_rows_hash();
  }
  return hash;
}

StateResult<RehashStatus> StateMachine::rehash_some(int max_rows) {
  return state_->run_or_roll_back([&] { return state_->hasher.rehash(max_rows); });
}

bool StateMachine::needs_rehash() const { return state_->hasher.wants_rehash(); }
std::vector<RecomputedHash> StateMachine::take_recomputed_hashes() {
  return state_->hasher.take_rehash_results();
}

StateResult<void> StateMachine::mark_diverged() {
  return state_->run_or_roll_back([&] {
    State& state = *state_;
    state.begin_transaction();
    state.store.flush_pending_rows();
    state.store.state_row_table.store(state.store.state_row, {.version = kDivergedHashVersion});
    state.recorder.publish(state.store.state_row.applied);
    state.db->exec("COMMIT");
    state.in_transaction = false;
    state.uncommitted = 0;
    state.background_checkpoint.reset();
    // The commit above has marked this state as diverged. Run a checkpoint to sync that mark to disk.
    // Otherwise a power loss could undo the mark, and the file would appear valid again.
    (void)state.checkpoint(SQLITE_CHECKPOINT_PASSIVE);
  });
}

bool StateMachine::has_sweep_work() const {
  const auto value =
      state_->query_or_defer_error([&] { return chat::has_sweep_work(state_->store, state_->limits); });
  return value.value_or(false);
}

bool StateMachine::has_urgent_sweep_work() const {
  return state_
      ->query_or_defer_error([&] {
        // Erasing counts as urgent, because constant load must not hold up the removal of deleted content
        // from the state and the search index.
        return state_->store.tasks.has_urgent() || state_->store.tasks.is_erasing() ||
               !state_->store.deferred_changes.is_empty();
      })
      .value_or(false);
}

bool StateMachine::take_blobs_changed() {
  return state_->query_or_defer_error([&] { return state_->store.files.take_blobs_changed(); })
      .value_or(false);
}

std::optional<std::int64_t> StateMachine::next_expiry_cluster_time_ms() const {
  const auto value = state_->query_or_defer_error([&] { return next_expiry_ms(state_->store); });
  return value.value_or(std::nullopt);
}

}  // namespace parley::chat
