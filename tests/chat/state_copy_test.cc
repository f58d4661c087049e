// Tests copying the state in steps while entries continue to be applied. The finished copy must equal the
// state at one position.
#include <gmock/gmock.h>
#include <sys/stat.h>

#include <atomic>
#include <filesystem>
#include <random>
#include <string>
#include <thread>

#include "chat/integrity/state_inspection.h"
#include "tests/chat/chat_harness.h"
#include "tests/chat/fault_vfs.h"
#include "tests/chat/random_workload.h"

namespace parley::chat {
namespace {

using testing::ChatHarness;
using testing::Entry;
using testing::FaultVfs;
using testing::RandomWorkload;
using testing::User;

constexpr const char* kVfs = "parley-fault";
constexpr int kAllPages = 1'000'000;

// Applies the entry of `log` that follows the machine's applied position, which a rollback may have lowered.
// Returns false on an error.
bool apply_next_entry(StateMachine& machine, const std::vector<Entry>& log) {
  const Position next = machine.applied().next();
  if (next == Position(1)) {
    const base::ClusterId cluster{{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16}};
    return machine.apply_bootstrap(next, cluster, std::string(32, 's')).has_value();
  }
  const Entry& entry = log[next.value() - 1];
  return machine.apply(next, entry.timestamp, entry.command).has_value();
}

// A state of about 5 MB, which is too large for the copy's page cache of 1 MiB.
struct LargeState {
  explicit LargeState(std::string vfs = {}) : harness({}, std::move(vfs)) {
    ada = harness.create_account("ada");
    bob = harness.create_account("bob");
    for (int i = 0; i < 300; ++i) {
      sent.push_back(harness.send(ada, bob, std::string(16'000, 'x')));
    }
    EXPECT_TRUE(harness.machine().commit().has_value());
  }
  [[nodiscard]] std::string copy_path() const { return harness.path() + ".copy"; }
  // Commits, finishes the copy in one step, and returns the position of the copy.
  Position finish_copy() {
    EXPECT_TRUE(harness.machine().commit().has_value());
    const auto done = harness.machine().copy_some(kAllPages);
    EXPECT_TRUE(done.has_value()) << done.error().what;
    EXPECT_TRUE(done && done->has_value());
    return done.value_or(std::nullopt).value_or(Position());
  }

  ChatHarness harness;
  User ada;
  User bob;
  std::vector<MessageId> sent;
};

// Makes one copy after another, and interleaves their steps randomly with commits, failed commits and
// checkpoints.
void copy_during_random_workload(std::uint64_t seed) {
  SCOPED_TRACE("seed " + std::to_string(seed));
  ChatHarness twin;
  RandomWorkload workload(twin, seed);
  for (int i = 0; i < 900; ++i) {
    workload.step();
  }
  FaultVfs vfs(kVfs);
  const StateOptions options{.path = twin.path() + ".own", .vfs = kVfs, .checkpoint_wal_size_bytes = 400'000};
  const auto opened = StateMachine::open(options);
  ASSERT_TRUE(opened.has_value());
  StateMachine& machine = **opened;
  std::mt19937_64 random(seed);
  int copies = 0;
  int rollbacks = 0;
  ASSERT_TRUE(machine.begin_copy(options.path + ".0").has_value());
  while (machine.applied() < twin.position()) {
    ASSERT_TRUE(apply_next_entry(machine, twin.log()));
    if (random() % 6 != 0) {
      continue;
    }
    if (random() % 15 == 0) {
      vfs.fail_writes_after(static_cast<std::int64_t>(random() % 3), SQLITE_IOERR_WRITE);
      rollbacks += machine.commit().has_value() ? 0 : 1;
      vfs.heal();
      continue;
    }
    ASSERT_TRUE(machine.commit().has_value());
    ASSERT_TRUE(machine.checkpoint_if_due().has_value());
    const auto done = machine.copy_some(1 + static_cast<int>(random() % 12));
    ASSERT_TRUE(done.has_value()) << done.error().what;
    if (done->has_value()) {
      EXPECT_EQ(**done, machine.applied());
      const std::string path = options.path + "." + std::to_string(copies);
      ASSERT_EQ(testing::dump(path), testing::dump(options.path)) << "copy " << copies;
      ++copies;
      ASSERT_TRUE(machine.begin_copy(options.path + "." + std::to_string(copies)).has_value());
    }
  }
  EXPECT_GT(copies, 3);
  EXPECT_GT(rollbacks, 0);
}

TEST(StateCopy, MatchesTheStateAtOnePositionDespiteCommitsAndRollbacks) {
  for (const std::uint64_t seed : {1U, 2U, 3U}) {
    copy_during_random_workload(seed);
  }
}

// A transaction that is larger than the page cache writes ("spills") pages to disk before it commits. The
// copy must include these pages if the transaction commits, and exclude them if it is rolled back.
void spill_while_copying(bool roll_back) {
  FaultVfs vfs(kVfs);
  LargeState large(kVfs);
  ChatHarness& harness = large.harness;
  ASSERT_TRUE(harness.machine().begin_copy(large.copy_path()).has_value());
  ASSERT_EQ(harness.machine().copy_some(600), StateResult<std::optional<Position>>(std::nullopt));
  const auto wal_bytes = [&] { return std::filesystem::file_size(harness.path() + "-wal"); };
  const std::uintmax_t before = wal_bytes();
  (void)harness.mark_read(large.bob, large.sent);
  (void)harness.delete_messages(large.bob, large.sent);
  (void)harness.delete_messages(large.ada,
                                large.sent);  // Frees the messages' pages, which the following sends reuse.
  for (int i = 0; i < 2'500; ++i) {
    (void)harness.send(large.bob, large.ada, std::string(16'000, 'y'));
  }
  ASSERT_GT(wal_bytes(), before + 1'000'000) << "pages were written before the commit";
  EXPECT_EQ(harness.machine().copy_some(kAllPages), StateResult<std::optional<Position>>(std::nullopt))
      << "the copy must not finish while changes are uncommitted";
  if (roll_back) {
    vfs.fail_writes_after(0, SQLITE_IOERR_WRITE);
    ASSERT_FALSE(harness.machine().commit().has_value());
    vfs.heal();
  }
  const Position position = large.finish_copy();
  EXPECT_EQ(position, harness.machine().applied());
  EXPECT_EQ(position < harness.position(), roll_back);
  const auto copy = inspect_state({.path = large.copy_path()});
  ASSERT_TRUE(copy.has_value()) << copy.error().what;
  EXPECT_EQ(copy->hash, harness.machine().hash());
}

TEST(StateCopy, ContainsATransactionThatSpilledToDisk) { spill_while_copying(false); }
TEST(StateCopy, OmitsATransactionThatSpilledAndWasRolledBack) { spill_while_copying(true); }

TEST(StateCopy, CanBeOpenedAndCaughtUpFromItsPosition) {
  LargeState large;
  ChatHarness& harness = large.harness;
  ASSERT_TRUE(harness.machine().begin_copy(large.copy_path()).has_value());
  (void)harness.delete_messages(large.bob, large.sent);
  const Position position = large.finish_copy();
  EXPECT_FALSE(harness.machine().is_copying());
  struct stat info{};
  ASSERT_EQ(stat(large.copy_path().c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 0777U, 0600U);
  for (const char* suffix : {"-wal", "-shm", "-journal"}) {
    EXPECT_FALSE(std::filesystem::exists(large.copy_path() + suffix)) << suffix;
  }
  (void)harness.send(large.bob, large.ada, "later");
  (void)harness.create_account("eve");
  {
    const auto copy = StateMachine::open({.path = large.copy_path()});
    ASSERT_TRUE(copy.has_value()) << copy.error().what;
    EXPECT_EQ((*copy)->applied(), position);
    EXPECT_EQ((*copy)->cluster_id(), harness.machine().cluster_id());
    while ((*copy)->applied() < harness.position()) {
      ASSERT_TRUE(apply_next_entry(**copy, harness.log()));
    }
    ASSERT_TRUE((*copy)->commit().has_value());
  }
  EXPECT_TRUE(testing::dump(large.copy_path()) == harness.dump_state());
}

TEST(StateCopy, CompletesWhileReadersAreActive) {
  LargeState large;
  ChatHarness& harness = large.harness;
  std::atomic<bool> is_done = false;
  std::atomic<int> snapshots = 0;
  std::thread reading([&] {
    const auto reader = Reader::open(harness.options());
    while (!is_done) {
      EXPECT_TRUE((*reader)->begin().has_value());
      EXPECT_TRUE((*reader)->messages(large.bob.id, {.page = {.page_size = 20}}).has_value());
      (*reader)->end();
      ++snapshots;
    }
  });
  while (snapshots == 0) {
    std::this_thread::yield();
  }
  ASSERT_TRUE(harness.machine().begin_copy(large.copy_path()).has_value());
  std::optional<Position> copied;
  for (int step = 0; !copied; ++step) {
    (void)harness.send(large.ada, large.bob, "meanwhile");
    (void)harness.mark_read(large.bob, {large.sent[static_cast<std::size_t>(step) % large.sent.size()]});
    ASSERT_TRUE(harness.machine().commit().has_value());
    const auto done = harness.machine().copy_some(10);
    ASSERT_TRUE(done.has_value()) << done.error().what;
    copied = *done;
  }
  is_done = true;
  reading.join();
  EXPECT_EQ(*copied, harness.machine().applied());
  EXPECT_TRUE(testing::dump(large.copy_path()) == harness.dump_state());
}

// Makes writes to the copy fail as if the disk were full. If `during_commit`, the first failure happens in a
// commit that updates pages which have already been copied. Otherwise it happens in a step of the copy.
void fail_copy_with_full_disk(bool during_commit) {
  FaultVfs vfs(kVfs);
  vfs.fail_only_paths_ending_in(".copy");
  LargeState large(kVfs);
  StateMachine& machine = large.harness.machine();
  ASSERT_TRUE(machine.begin_copy(large.copy_path()).has_value());
  ASSERT_TRUE(machine.copy_some(during_commit ? 1'000 : 1).has_value());
  vfs.fail_writes_after(0, SQLITE_FULL);
  (void)large.harness.mark_read(large.bob, large.sent);
  (void)large.harness.delete_messages(large.bob, large.sent);
  ASSERT_TRUE(machine.commit().has_value()) << "a failed copy does not affect the state";
  EXPECT_EQ(vfs.failures() > 0, during_commit);
  const auto failed = machine.copy_some(kAllPages);
  ASSERT_FALSE(failed.has_value());
  EXPECT_TRUE(failed.error().is_disk_full) << failed.error().what;
  EXPECT_FALSE(machine.is_copying());
  EXPECT_FALSE(std::filesystem::exists(large.copy_path()));
  (void)large.harness.send(large.ada, large.bob, "the state goes on");
  vfs.heal();
  ASSERT_TRUE(machine.begin_copy(large.copy_path()).has_value());
  EXPECT_EQ(large.finish_copy(), large.harness.position());
  EXPECT_TRUE(testing::dump(large.copy_path()) == large.harness.dump_state());
}

TEST(StateCopy, FullDiskDuringAStepFailsOnlyTheCopy) { fail_copy_with_full_disk(false); }
TEST(StateCopy, FullDiskDuringACommitFailsOnlyTheCopy) { fail_copy_with_full_disk(true); }

TEST(StateCopy, LeavesNoPartialFileAndOverwritesNoExistingFile) {
  LargeState large;
  StateMachine& machine = large.harness.machine();
  EXPECT_FALSE(machine.begin_copy(large.harness.path()).has_value())
      << "the state must not be copied onto its own file";
  EXPECT_FALSE(machine.begin_copy(large.harness.path() + "/nowhere").has_value());
  ASSERT_TRUE(machine.begin_copy(large.copy_path()).has_value());
  ASSERT_TRUE(machine.copy_some(500).has_value());
  machine.cancel_copy();
  EXPECT_FALSE(std::filesystem::exists(large.copy_path()));
  ASSERT_TRUE(machine.begin_copy(large.copy_path()).has_value());
  ASSERT_TRUE(machine.copy_some(500).has_value());
  large.harness.crash_and_reopen();
  EXPECT_FALSE(std::filesystem::exists(large.copy_path()));
  EXPECT_EQ(large.harness.message_ids(large.bob).front(), large.sent.front());
}

}  // namespace
}  // namespace parley::chat
