// Tests the Applier without threads, mainly with a state that fails and is rebuilt from the log in batches.
// No event may be published twice, and no read may report its data as fresher than it is.
#include "node/apply/applier.h"

#include <SQLiteCpp/Database.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <functional>
#include <future>
#include <numeric>
#include <optional>

#include "node/apply/searcher.h"
#include "node/log/timestamped_entry.h"
#include "node/recovery/backup_copier.h"
#include "node/requests/write_forwarding.h"
#include "raft/codec.h"
#include "tests/node/support/failing_vfs.h"
#include "tests/node/support/fake_log.h"
#include "tests/node/support/test_cluster.h"

namespace parley::node::testing {
namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;

constexpr std::int64_t kTodayUnix_ms = 1'790'000'000'000;

using WriteOutcome = std::optional<base::Result<chat::CommandResult>>;
// Once the read has completed: its error reason, or "" on success.
using ReadOutcome = std::optional<std::string>;

// Records the Applier's output, and serves a log that the test has filled. It fails the test if positions are
// published out of order, which would make the real EventRing abort the process.
class FakeApplierPorts final : public ApplierPorts {
 public:
  explicit FakeApplierPorts(const ApplyProgress& apply_progress) : progress(apply_progress) {}
  void deliver_results(WriteResults results) override { finish(results); }
  void send_forward_reply(const RemoteWriter&, chat::CommandResult) override {}
  void flush_forward_replies() override {}
  void return_writes(std::vector<PendingWritePtr> writes, std::vector<RemoteWriter>) override {
    std::ranges::move(writes, std::back_inserter(returned_writes));
  }
  void publish(base::Position applied, std::vector<chat::SharedEvent> events) override {
    EXPECT_GT(applied, published);
    committed_before_published = committed_before_published || progress.committed > published.value();
    for (const chat::SharedEvent& event : events) {
      EXPECT_GT(event->position, published) << "an event was published twice";
      EXPECT_LE(event->position, applied);
      event_positions.push_back(event->position.value());
    }
    published = applied;
  }
  void skip_to(base::Position applied) override {
    EXPECT_GE(applied, published) << "the event ring never moves backwards";
    published = applied;
  }
  void submit_read(PendingRead read) override { reads.push_back(std::move(read)); }
  void report_apply_health(const ApplyHealth& health) override { failure_reason = health.reason; }
  void on_state_copied(const StateCopied& copy) override {
    if (copy.id == kBackupCopyId) {
      backup_copier->on_copied(copy);
    } else {
      copied = copy;
    }
  }
  void on_state_hashed(const chat::RecomputedHash& state) override { hashes.push_back(state); }
  [[nodiscard]] std::expected<std::vector<raft::Entry>, std::string> read_log(base::Position first) override {
    ++log_reads;
    if (first.value() > log_fails_after) {
      return std::unexpected("the log cannot be read now");
    }
    const auto begin = log.begin() + static_cast<std::ptrdiff_t>(std::min(first.value() - 1, log.size()));
    const auto count = std::min(entries_per_read, log.end() - begin);
    return std::vector<raft::Entry>(begin, begin + count);
  }
  [[nodiscard]] base::ClusterId cluster_id() const override { return cluster; }
  [[nodiscard]] std::optional<std::string> check_free_space(std::uint64_t) const override {
    return space_error;
  }

  const ApplyProgress& progress;
  std::optional<StateCopied> copied;  // The last copy for a snapshot.
  BackupCopier* backup_copier = nullptr;
  base::ClusterId cluster;
  std::optional<std::string> space_error;  // What each check of the free space returns.
  std::vector<raft::Entry> log;
  std::ptrdiff_t entries_per_read = 1'000;  // The most entries that one read_log() call returns.
  std::uint64_t log_fails_after = UINT64_MAX;
  int log_reads = 0;
  std::string failure_reason;
  base::Position published;  // All events up to this position have been published.
  bool committed_before_published = false;
  std::vector<std::uint64_t> event_positions;
  std::vector<chat::RecomputedHash> hashes;
  std::vector<PendingRead> reads;
  std::vector<PendingWritePtr> returned_writes;
};

class ApplierTest : public ::testing::Test {
 protected:
  // Fills the log. Entry 1 bootstraps the cluster, and entry 2 creates the account "anna". Each later entry
  // is a message from her, and produces one event.
  ApplierTest() {
    raft::BootstrapRecord bootstrap;
    bootstrap.configuration.voters = {member(1)};
    bootstrap.cluster_id.bytes.fill(7);
    bootstrap.state_seed = std::string(32, 's');
    ports_.cluster = bootstrap.cluster_id;
    ports_.log.push_back({base::Position(1), raft::Term(1), raft::EntryKind::founding,
                          base::Payload(raft::encode(bootstrap))});
    append(chat::CreateAccount{.request = request(),
                               .name = "anna",
                               .password_hash = "$argon2id$fake",
                               .session = make_session_hash(1)});
    while (ports_.log.size() < kEntries) {
      append(chat::SendMessage{.request = request(),
                               .principal = {chat::AccountId(2), make_session_hash(1)},
                               .recipient = "anna",
                               .recipient_id = chat::AccountId(2),
                               .body = "hello"});
    }
  }

  void append(const chat::Command& command) {
    ports_.log.push_back({base::Position(ports_.log.size() + 1), raft::Term(1), raft::EntryKind::command,
                          make_timestamped_entry({.cluster_time_ms = 1'000, .wall_unix_ms = kTodayUnix_ms},
                                                 chat::encode(command))});
  }
  [[nodiscard]] chat::RequestKey request() {
    ++requests_;
    return {.id = base::make_request_id(kTodayUnix_ms, {0, 0, 0, 0, 0, 0, 0, 0, 0, requests_}),
            .content_digest = requests_};
  }

  // Creates an Applier that expects the entry after `received` next. If `has_state` is false, it starts as if
  // the state could not be opened.
  void start(bool has_state, std::uint64_t received) {
    std::unique_ptr<chat::StateMachine> state;
    if (has_state) {
      auto opened = chat::StateMachine::open(options_);
      ASSERT_TRUE(opened.has_value()) << opened.error().what;
      state = std::move(*opened);
    }
    ports_.published = base::Position(received);
    // commit() advances the time by one second, so this delay must be longer than that. Otherwise commit()
    // would at once reopen a state that has just failed.
    limits_.first_reopen_delay = std::chrono::seconds(10);
    applier_.emplace(std::move(state), "it is not there", file_, limits_, base::Position(received), ports_,
                     progress_, freshness_, std::chrono::steady_clock::now());
  }
  void apply(std::uint64_t first, std::uint64_t last, Writer writer = {}) {
    std::vector<ApplyItem> items;
    for (std::uint64_t position = first; position <= last; ++position) {
      items.push_back({ports_.log.at(position - 1), {}});
    }
    items.back().writer = std::move(writer);
    applier_->apply(std::move(items), std::chrono::steady_clock::now());
  }
  // These three helpers run the Applier's pending work, each with a different value for the current time:
  // - commit() uses a time at which the open transaction is due to be committed.
  // - reopen() uses a time at which a failed state is due to be reopened.
  // - idle() uses the real time.
  void commit() { applier_->run_pending_work(std::chrono::steady_clock::now() + std::chrono::seconds(1)); }
  void reopen() { applier_->run_pending_work(std::chrono::steady_clock::now() + std::chrono::hours(1)); }
  void idle() { applier_->run_pending_work(std::chrono::steady_clock::now()); }
  // Lets the Applier hash the state until it has reported `count` hashes in total.
  void hash_until_reported(std::size_t count) {
    for (int i = 0; i < 10 && ports_.hashes.size() < count; ++i) {
      applier_->run_pending_work(std::chrono::steady_clock::now() + std::chrono::seconds(++hash_steps_));
    }
    ASSERT_THAT(ports_.hashes, SizeIs(count));
  }
  // Applies these entries, which publishes their events, and then makes the SQLite commit fail.
  void fail_commit_of(std::uint64_t first, std::uint64_t last) {
    disk_.set_full(true);
    apply(first, last);
    commit();
    disk_.set_full(false);
    ASSERT_THAT(ports_.failure_reason, Not(IsEmpty()));
  }
  // Makes the Applier reopen the state and rebuild it up to `position`, after which reading the log fails.
  void rebuild_until_log_fails(std::uint64_t position) {
    ports_.entries_per_read = static_cast<std::ptrdiff_t>(position);
    ports_.log_fails_after = position;
    reopen();
    idle();
    ports_.log_fails_after = UINT64_MAX;
    ASSERT_EQ(ports_.failure_reason, "the log cannot be read now");
  }
  void move_state(const std::string& from, const std::string& to) const {
    for (const char* suffix : {"", "-wal", "-shm"}) {
      if (fs::exists(from + suffix)) {
        fs::rename(from + suffix, to + suffix);
      }
    }
  }
  [[nodiscard]] static PendingWritePtr make_write(const std::shared_ptr<WriteOutcome>& answer) {
    auto write = std::make_unique<PendingWrite>();
    write->attempts.begin();
    write->done = [answer](base::Result<chat::CommandResult> result) { *answer = std::move(result); };
    return write;
  }
  [[nodiscard]] static PendingRead make_read(ReadMode mode, std::shared_ptr<ReadOutcome> answer) {
    return {
        .mode = mode,
        .deadline = std::chrono::steady_clock::now() + std::chrono::minutes(10),
        .done = [answer = std::move(answer)](const base::Result<chat::Reader*>& reader,
                                             const AsOf&) { *answer = reader ? "" : reader.error().reason; },
        .permit = {}};
  }
  // Submits a stale read, and returns the position that its read snapshot must have reached.
  [[nodiscard]] std::uint64_t stale_read_min_position() {
    applier_->serve_stale_read(make_read(ReadMode::stale, std::make_shared<ReadOutcome>()),
                               std::chrono::steady_clock::now());
    return ports_.reads.back().min_position.value();
  }

  static constexpr std::size_t kEntries = 110;

  std::uint8_t requests_ = 0;
  int hash_steps_ = 0;
  test::TestFolder folder_;
  FailingVfs disk_{"applier-test"};
  const std::string path_ = folder_.path() + "/state.db";
  const chat::StateOptions options_{.path = path_, .vfs = disk_.name()};
  LiveStateFile file_{options_};
  ApplyLimits limits_{.max_transaction_age = std::chrono::milliseconds(0)};
  ApplyProgress progress_;
  FakeApplierPorts ports_{progress_};
  Freshness freshness_{[] { return BootTime(); }};
  std::optional<Applier> applier_;
};

// Rebuilding a state from an empty file can take minutes. Stale reads, new entries and a shutdown that arrive
// in the meantime must not wait for more than one batch of the replay.
TEST_F(ApplierTest, ReplaysLogInBatchesAndHandlesRequestsInBetween) {
  ASSERT_NO_FATAL_FAILURE(start(false, 60));
  ports_.entries_per_read = 10;
  reopen();
  EXPECT_EQ(ports_.log_reads, 1) << "the applier then yields to other work";
  EXPECT_THAT(ports_.failure_reason, Not(IsEmpty()));
  const SteadyTime now = std::chrono::steady_clock::now();
  EXPECT_LE(applier_->next_wakeup(now), now) << "the applier continues immediately";
  EXPECT_EQ(stale_read_min_position(), 10U);
  const auto returned_outcome = std::make_shared<WriteOutcome>();
  apply(61, 61, make_write(returned_outcome));
  ASSERT_THAT(ports_.returned_writes, SizeIs(1))
      << "the write is returned, to be retried on a node that can apply it";
  EXPECT_TRUE(ports_.returned_writes.front()->attempts.may_have_happened());
  const auto barrier = std::make_shared<ReadOutcome>();
  ReadyReads ready{.position = base::Position(5), .requested_at = {}, .reads = {}};
  ready.reads.push_back(make_read(ReadMode::linearizable, barrier));
  applier_->enqueue_reads(std::move(ready), std::chrono::steady_clock::now());
  EXPECT_EQ(*barrier, "STATE_FAILED");

  int batches = 1;
  while (!ports_.failure_reason.empty() && batches < 100) {
    idle();
    ++batches;
    EXPECT_EQ(ports_.log_reads, batches);
  }
  EXPECT_EQ(batches, 7) << "61 entries, one of which arrived in the meantime";
  EXPECT_EQ(progress_.applied, 61U);
  EXPECT_EQ(progress_.committed, 61U);
  const auto answer = std::make_shared<WriteOutcome>();
  apply(62, 62, make_write(answer));
  ASSERT_TRUE(answer->has_value() && (*answer)->has_value())
      << "entries are applied when they are delivered again";
  EXPECT_EQ((**answer)->position, base::Position(62));
  EXPECT_FALSE(returned_outcome->has_value());
  EXPECT_THAT(ports_.event_positions, ElementsAre(61, 62))
      << "events from before this process run are not published";
}

TEST_F(ApplierTest, ShutdownDoesNotWaitForReplayToFinish) {
  ASSERT_NO_FATAL_FAILURE(start(false, 100));
  ports_.entries_per_read = 10;
  reopen();
  applier_->stop();
  EXPECT_EQ(ports_.log_reads, 1);
  applier_.reset();
  const auto reopened = chat::StateMachine::open(options_);
  ASSERT_TRUE(reopened.has_value()) << reopened.error().what;
  EXPECT_EQ((*reopened)->applied(), base::Position(10))
      << "the next process run continues from this position";
}

// A transaction writes each changed page only once, so long transactions are cheaper. The Applier therefore
// keeps a transaction open for up to `max_transaction_age`. If a read arrives, the Applier must commit
// earlier, because readers see only committed rows.
TEST_F(ApplierTest, KeepsTransactionOpenUntilTimeLimitOrRead) {
  limits_.max_transaction_age = 1s;
  ASSERT_NO_FATAL_FAILURE(start(true, 0));
  const SteadyTime now = std::chrono::steady_clock::now();
  const auto apply_one = [&](std::uint64_t position) {
    std::vector<ApplyItem> items;
    items.push_back({ports_.log.at(position - 1), {}});
    applier_->apply(std::move(items), now);
    applier_->run_pending_work(now + 500ms);
  };
  for (std::uint64_t position = 1; position <= 10; ++position) {
    apply_one(position);
  }
  EXPECT_EQ(progress_.applied, 10U);
  EXPECT_EQ(progress_.committed, 0U);
  applier_->run_pending_work(now + 1s);
  EXPECT_EQ(progress_.committed, 10U);
  apply_one(11);
  EXPECT_EQ(stale_read_min_position(), 11U) << "a stale read requires the applied position";
}

// A stale read reports how long ago the state was known to be current. The node keeps that time in memory, so
// the time survives the loss of the state. Here the state reaches entry 100, is lost, and is rebuilt only up
// to entry 60. A read of the rebuilt state would claim to be as fresh as the lost state, so stale reads must
// still require position 100.
TEST_F(ApplierTest, StaleReadOfRebuiltStateRequiresPreviouslyCommittedPosition) {
  ASSERT_NO_FATAL_FAILURE(start(true, 0));
  apply(1, 100);
  commit();
  ASSERT_EQ(progress_.committed, 100U);
  ASSERT_NO_FATAL_FAILURE(fail_commit_of(101, 101));
  EXPECT_EQ(stale_read_min_position(), 100U) << "the file has reached this position";
  move_state(path_, path_ + ".away");
  ASSERT_NO_FATAL_FAILURE(rebuild_until_log_fails(60));
  EXPECT_EQ(stale_read_min_position(), 100U);
  reopen();
  EXPECT_THAT(ports_.failure_reason, IsEmpty());
  EXPECT_EQ(stale_read_min_position(), 101U);
}

// 1. The events of entries 96 to 100 are sent to the watches, but the SQLite commit fails, so the state lacks
//    those entries.
// 2. The state file is moved away, and a rebuild from the log fails at entry 60.
// 3. The original state file is put back. The Applier must apply entries 96 to 100 again without repeating
//    their events, and must send the event of entry 101, which arrived in the meantime.
TEST_F(ApplierTest, RestoredStateCatchesUpWithoutPublishingEventsTwice) {
  ASSERT_NO_FATAL_FAILURE(start(true, 0));
  apply(1, 95);
  commit();
  ASSERT_NO_FATAL_FAILURE(fail_commit_of(96, 100));
  ASSERT_EQ(ports_.published, base::Position(100));
  move_state(path_, path_ + ".away");
  ASSERT_NO_FATAL_FAILURE(rebuild_until_log_fails(60));
  move_state(path_, path_ + ".second");
  move_state(path_ + ".away", path_);
  apply(101, 101);
  reopen();
  EXPECT_THAT(ports_.failure_reason, IsEmpty());
  EXPECT_EQ(progress_.committed, 101U);
  EXPECT_EQ(ports_.published, base::Position(101));
  apply(102, 102);
  std::vector<std::uint64_t> each_once(100);
  std::iota(each_once.begin(), each_once.end(), 3);
  EXPECT_EQ(ports_.event_positions, each_once);
}

// A transaction can reach its entry limit in the middle of a batch. Even then, the Applier must publish the
// transaction's events before it commits. Suppose that the transaction holds an account's logout, followed by
// a message to that account. The logout's event is what closes the session's watches. If the commit came
// first, such a watch would still be open, and could replay the message from the state.
TEST_F(ApplierTest, PublishesEventsBeforeCommittingFullTransaction) {
  limits_.max_transaction_entries = 8;
  ASSERT_NO_FATAL_FAILURE(start(true, 0));
  apply(1, 100);
  EXPECT_EQ(progress_.committed, 96U);
  EXPECT_EQ(ports_.published, base::Position(100));
  EXPECT_FALSE(ports_.committed_before_published);
}

TEST_F(ApplierTest, RejectsExpiredStaleRead) {
  ASSERT_NO_FATAL_FAILURE(start(true, 0));
  apply(1, 3);
  const auto answer = std::make_shared<ReadOutcome>();
  PendingRead read = make_read(ReadMode::stale, answer);
  const SteadyTime deadline = read.deadline;
  applier_->serve_stale_read(std::move(read), deadline);
  EXPECT_EQ(*answer, "DEADLINE_EXCEEDED");
  EXPECT_THAT(ports_.reads, IsEmpty());
}

// A state that was installed from a snapshot can be ahead of the entries that arrive. The Applier has no
// result for an entry that the state already contains, so it cannot answer a write that waits for that entry.
// It hands the write back for a retry instead.
TEST_F(ApplierTest, ReturnsWriteWhoseEntryIsAlreadyInState) {
  ASSERT_NO_FATAL_FAILURE(start(true, 0));
  apply(1, 10);
  applier_->stop();
  applier_.reset();
  ASSERT_NO_FATAL_FAILURE(start(true, 5));
  const auto answer = std::make_shared<WriteOutcome>();
  apply(6, 6, make_write(answer));
  EXPECT_THAT(ports_.returned_writes, SizeIs(1));
}

// A comparison of state hashes finds that this node's state has diverged. The Applier must not reopen that
// state. Once another state has replaced it, a repeated report that the old state diverged must not affect
// the new one.
TEST_F(ApplierTest, DivergedStateStaysUnusedUntilReplaced) {
  append(chat::CompareStates{});
  ASSERT_NO_FATAL_FAILURE(start(true, 0));
  apply(1, kEntries + 1);
  ASSERT_NO_FATAL_FAILURE(hash_until_reported(1));
  const base::Position position = ports_.hashes.front().position;
  EXPECT_EQ(position.value(), kEntries + 1);
  applier_->discard_state(position, std::chrono::steady_clock::now());
  EXPECT_THAT(ports_.failure_reason, Not(IsEmpty()));
  // The Applier rejects a stale read of the diverged state at once, without passing the read to a reader
  // thread.
  const auto answer = std::make_shared<ReadOutcome>();
  applier_->serve_stale_read(make_read(ReadMode::stale, answer), std::chrono::steady_clock::now());
  EXPECT_EQ(*answer, "STATE_UNREADABLE");
  EXPECT_THAT(ports_.reads, IsEmpty());
  reopen();
  EXPECT_THAT(ports_.failure_reason, Not(IsEmpty()));
  applier_->switch_state({.file = "state-2.db", .position = {}}, std::chrono::steady_clock::now());
  idle();
  EXPECT_THAT(ports_.failure_reason, IsEmpty());
  applier_->discard_state(position, std::chrono::steady_clock::now());
  EXPECT_THAT(ports_.failure_reason, IsEmpty());
}

// The log has two comparisons of state hashes. This node hashes its state for the first comparison, installs
// a snapshot, and hashes the new state for the second comparison. Only then do the other nodes' hashes for
// the first comparison arrive, and show that the old state had diverged.
TEST_F(ApplierTest, LateVerdictOnReplacedStateDoesNotDiscardNewState) {
  append(chat::CompareStates{});
  append(chat::CompareStates{});
  ASSERT_NO_FATAL_FAILURE(start(true, 0));
  apply(1, kEntries + 1);
  ASSERT_NO_FATAL_FAILURE(hash_until_reported(1));
  applier_->stop();
  move_state(path_, file_.path_of("state-2.db"));
  applier_->switch_state({.file = "state-2.db", .position = {}}, std::chrono::steady_clock::now());
  apply(kEntries + 2, kEntries + 2);
  ASSERT_NO_FATAL_FAILURE(hash_until_reported(2));

  applier_->discard_state(base::Position(kEntries + 1), std::chrono::steady_clock::now());
  EXPECT_THAT(ports_.failure_reason, IsEmpty());
  applier_->discard_state(base::Position(kEntries + 2), std::chrono::steady_clock::now());
  EXPECT_THAT(ports_.failure_reason, HasSubstr("differs from the majority"));
}

TEST_F(ApplierTest, DivergedStateIsNotSearchedAlthoughItsFileCouldNotBeMarked) {
  append(chat::CompareStates{});
  ASSERT_NO_FATAL_FAILURE(start(true, 0));
  apply(1, kEntries + 1);
  ASSERT_NO_FATAL_FAILURE(hash_until_reported(1));
  Searcher searcher(file_, progress_,
                    {.cluster_id = [this] { return ports_.cluster; }, .has_space = [] { return true; }});
  // Returns the reason why a search for Anna's messages fails, or "" if it succeeds.
  const auto search = [&searcher] {
    std::promise<std::string> reason;
    auto result = reason.get_future();
    searcher.submit({.session = make_session_hash(1),
                     .query = {.phrases = {{.words = "hello"}}},
                     .page = {},
                     .deadline = std::chrono::steady_clock::now() + std::chrono::minutes(10),
                     .done = [reason = std::move(reason)](const base::Result<SearchResults>& found) mutable {
                       reason.set_value(found ? "" : found.error().reason);
                     }});
    return result.get();
  };
  ASSERT_EQ(search(), "");

  disk_.set_full(true);
  applier_->discard_state(base::Position(kEntries + 1), std::chrono::steady_clock::now());
  disk_.set_full(false);
  ASSERT_TRUE(chat::Reader::open(options_).has_value()) << "the file has no mark";
  EXPECT_EQ(search(), "STATE_UNREADABLE");
}

// An older release applies entries without maintaining the state hash. Resetting `hash_position` imitates
// that.
TEST_F(ApplierTest, RecomputesStateHashAfterOlderReleaseWroteState) {
  const auto apply_and_restart = [this](std::uint64_t first, std::uint64_t last) {
    ASSERT_NO_FATAL_FAILURE(start(true, first - 1));
    idle();
    apply(first, last);
    applier_->stop();
    applier_.reset();
  };
  ASSERT_NO_FATAL_FAILURE(apply_and_restart(1, 100));
  SQLite::Database(path_, SQLite::OPEN_READWRITE).exec("UPDATE state SET hash_position = 0");
  EXPECT_FALSE((*chat::StateMachine::open(options_))->hash().has_value());
  ASSERT_NO_FATAL_FAILURE(apply_and_restart(101, 110));
  EXPECT_TRUE((*chat::StateMachine::open(options_))->hash().has_value());
}

// A probe is a read barrier without reads. Once the state reaches the probe's position, the probe updates the
// age that stale reads report. While the state lags, the applier keeps only the oldest and the newest waiting
// probe. Here, probes 1 to 4 wait for entries 1 to 4. The applier drops probes 2 and 3, so applying entry 3
// does not update the age.
TEST_F(ApplierTest, KeepsOnlyOldestAndNewestProbeWhileStateLags) {
  ASSERT_NO_FATAL_FAILURE(start(true, 0));
  for (int probe = 1; probe <= 4; ++probe) {
    applier_->enqueue_reads({.position = base::Position(static_cast<std::uint64_t>(probe)),
                             .requested_at = BootTime(std::chrono::seconds(probe)),
                             .reads = {}},
                            std::chrono::steady_clock::now());
  }
  for (const auto& [applied, expected_probe] : {std::pair(1, 1), {3, 1}, {4, 4}}) {
    apply(ports_.published.value() + 1, static_cast<std::uint64_t>(applied));
    commit();
    EXPECT_EQ(freshness_.current_as_of(), BootTime(std::chrono::seconds(expected_probe))) << applied;
  }
}

// The Applier can copy the state's pages only between transactions, so it commits early while a copy is being
// made. Frequent commits would slow a busy node, so the Applier delays each such commit. The delay is 250
// microseconds times the number of entries in the transaction.
TEST_F(ApplierTest, CopyOfStateCommitsOpenTransactionAfterDelayForEachEntry) {
  limits_.max_transaction_age = 1s;
  start(true, 0);
  const SteadyTime now = std::chrono::steady_clock::now();
  apply(1, 100);
  applier_->copy_state(1, "copy-1.db", now);
  EXPECT_EQ(applier_->next_wakeup(now), now + 25ms);
  applier_->run_pending_work(now + 24ms);
  EXPECT_EQ(progress_.committed, 0U);
  applier_->run_pending_work(now + 25ms);
  EXPECT_EQ(progress_.committed, 100U);
  EXPECT_GT(fs::file_size(folder_.path() + "/copy-1.db"), 0U);
}

TEST_F(ApplierTest, CopyOfStateSlowsDownOnlyWhileEntriesArrive) {
  start(true, 0);
  SteadyTime now = std::chrono::steady_clock::now();
  apply(1, 100);
  applier_->run_pending_work(now);
  applier_->copy_state(1, "copy-1.db", now += 50ms);
  applier_->run_pending_work(now += 1ms);
  EXPECT_FALSE(ports_.copied) << "a busy node copies only a few pages in a millisecond";
  applier_->run_pending_work(now += 1s);
  EXPECT_TRUE(std::exchange(ports_.copied, std::nullopt));
  applier_->copy_state(2, "copy-2.db", now);
  applier_->run_pending_work(now);
  ASSERT_TRUE(ports_.copied) << "a quiet node copies a small state in one step";
  EXPECT_EQ(ports_.copied->position, base::Position(100));
}

// Connects a BackupCopier to the Applier. Everything runs on the test's thread: after each of the backup's
// requests for a copy, `after_request_` does what the apply thread would do next.
class BackupCopyTest : public ApplierTest {
 protected:
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(start(true, 0));
    apply(1, 100);
  }

  [[nodiscard]] std::expected<std::uint64_t, CopyFailure> back_up() {
    const auto start_copy = [this](const std::string& file) {
      if (++copy_requests_ == queue_is_full_at_) {
        return false;
      }
      applier_->copy_state(kBackupCopyId, file, now_);
      after_request_();
      return true;
    };
    const auto remove_file = [this](const std::string& file) { fs::remove(folder_.path() + "/" + file); };
    if (!copier_) {
      ports_.backup_copier = &copier_.emplace(start_copy, remove_file, copy_limits_);
    }
    return copier_->copy("backup.db", stop_.get_token(), [this] { return is_cancelled_; });
  }
  // Makes a copy for a backup, and returns its error, or "" on success.
  [[nodiscard]] std::string backup_error() {
    const auto size_bytes = back_up();
    return size_bytes ? "" : size_bytes.error().message;
  }
  void begin_snapshot() {
    ++snapshots_;
    applier_->copy_state(snapshots_, "copy-" + std::to_string(snapshots_) + ".db", now_);
  }
  void finish_running_copy() { applier_->run_pending_work(now_ += 10s); }
  [[nodiscard]] bool has_snapshot() const { return ports_.copied && !ports_.copied->failure; }
  [[nodiscard]] bool has_backup_file() const { return fs::exists(folder_.path() + "/backup.db"); }
  void expect_backup_succeeds() {
    const auto size_bytes = back_up();
    ASSERT_TRUE(size_bytes) << size_bytes.error().message;
    const auto copy = chat::StateMachine::open({.path = folder_.path() + "/backup.db"});
    ASSERT_TRUE(copy) << copy.error().what;
    EXPECT_EQ((*copy)->applied(), base::Position(100));
  }

  SteadyTime now_ = std::chrono::steady_clock::now();
  BackupCopyLimits copy_limits_{.poll_interval = 1ms, .max_wait = 1min};
  std::function<void()> after_request_ = [] {};
  int copy_requests_ = 0;
  int queue_is_full_at_ = 0;  // The number of the request that finds the apply queue full.
  std::uint64_t snapshots_ = 0;
  bool is_cancelled_ = false;
  std::stop_source stop_;
  std::optional<BackupCopier> copier_;
};

TEST_F(BackupCopyTest, WaitsForTheCopyOfASnapshotEvenIfTheApplyQueueIsBrieflyFull) {
  begin_snapshot();
  queue_is_full_at_ = 2;
  after_request_ = [this] {
    if (copy_requests_ >= 10) {
      finish_running_copy();
    }
  };
  expect_backup_succeeds();
  EXPECT_TRUE(has_snapshot());
}

TEST_F(BackupCopyTest, StartsAgainAfterASnapshotHasInterruptedIt) {
  after_request_ = [this] {
    if (copy_requests_ == 1) {
      begin_snapshot();
    }
    finish_running_copy();
    EXPECT_TRUE(has_snapshot()) << "the snapshot must not wait for the backup";
  };
  expect_backup_succeeds();
}

TEST_F(BackupCopyTest, FailsAfterTooManyInterruptions) {
  after_request_ = [this] {
    begin_snapshot();
    finish_running_copy();
  };
  EXPECT_THAT(backup_error(), HasSubstr("try again later"));
  EXPECT_EQ(copy_requests_, copy_limits_.max_interruptions);
  EXPECT_FALSE(has_backup_file());
}

TEST_F(BackupCopyTest, FailsAfterWaitingTooLong) {
  copy_limits_.max_wait = 10ms;
  begin_snapshot();
  EXPECT_THAT(backup_error(), HasSubstr("try again later"));
}

TEST_F(BackupCopyTest, StopsWaitingForASnapshotWhenCancelledOrStopped) {
  begin_snapshot();
  is_cancelled_ = true;
  EXPECT_EQ(backup_error(), "it was cancelled");
  is_cancelled_ = false;
  after_request_ = [this] { stop_.request_stop(); };
  EXPECT_EQ(backup_error(), "the node is stopping");
}

TEST_F(BackupCopyTest, CancelledCopyIsRemovedAndOtherErrorsAreNotRetried) {
  is_cancelled_ = true;
  EXPECT_EQ(backup_error(), "it was cancelled");
  finish_running_copy();
  EXPECT_FALSE(has_backup_file());

  is_cancelled_ = false;
  after_request_ = [this] { finish_running_copy(); };
  disk_.set_full(true);
  EXPECT_FALSE(back_up());
  EXPECT_EQ(copy_requests_, 2);
  disk_.set_full(false);
  expect_backup_succeeds();
}

// A backup begins by copying the state. If that copy fails, the error must say whether the data disk was
// full. A scheduled backup to a folder reacts to a full data disk by deleting expired backups, because the
// folder may be on that same disk.
TEST_F(BackupCopyTest, ReportsAFullDiskWhetherACheckOrAFailedWriteFindsIt) {
  after_request_ = [this] { finish_running_copy(); };
  ports_.space_error = "not enough disk space";
  const auto failed_check = back_up();
  ASSERT_FALSE(failed_check);
  EXPECT_EQ(failed_check.error().cause, CopyFailure::Cause::disk_full);

  ports_.space_error.reset();
  expect_backup_succeeds();
  fs::remove(folder_.path() + "/backup.db");

  disk_.set_full(true);
  const auto failed_write = back_up();
  ASSERT_FALSE(failed_write);
  EXPECT_EQ(failed_write.error().cause, CopyFailure::Cause::disk_full) << failed_write.error().message;
}

TEST(CopyPaceTest, BusyNodeCopiesAtAFixedRatePlusTheGrowthOfTheState) {
  constexpr std::uint64_t kPageBytes = 4'096;
  const SteadyTime start{1h};
  CopyPace pace(1'000 * kPageBytes, start);
  EXPECT_EQ(pace.begin_step(true, 1'000 * kPageBytes, start + 8ms), 40);
  EXPECT_EQ(pace.next_step(0), start + 16ms);
  EXPECT_EQ(pace.begin_step(true, 1'500 * kPageBytes, start + 18ms), 550);
  EXPECT_EQ(pace.begin_step(true, 1'500 * kPageBytes, start + 10s), 256) << "a step is never long";
  EXPECT_EQ(pace.begin_step(false, 1'500 * kPageBytes, start + 10s + 8ms), 256);
  EXPECT_EQ(pace.next_step(0), start + 10s + 9ms);
  EXPECT_EQ(pace.begin_step(false, 3'000 * kPageBytes, start + 11s), 256 + 1'024);
  EXPECT_EQ(pace.begin_step(false, 3'000 * kPageBytes, start + 12s), 256 + 476);
}

}  // namespace
}  // namespace parley::node::testing
