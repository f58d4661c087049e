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

using testing::Entry;
using testing::FaultVfs;
using testing::Script;
using testing::User;
using testing::World;

constexpr const char* kVfs = "parley-fault";
constexpr int kAllPages = 1'000'000;

// Applies the entry of `log` that follows the machine's applied position, which a rollback may have lowered.
// Returns false on an error.
bool run_next(StateMachine& machine, const std::vector<Entry>& log) {
  const Position next = machine.applied().next();
  if (next == Position(1)) {
    const base::ClusterId cluster{{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16}};
    return machine.apply_founding(next, cluster, std::string(32, 's')).has_value();
  }
  const Entry& entry = log[next.value() - 1];
  return machine.apply(next, entry.stamp, entry.command).has_value();
}

// A state of about 5 MB, which is too large for the copy's page cache of 1 MiB.
struct BigWorld {
  explicit BigWorld(std::string vfs = {}) : world({}, std::move(vfs)) {
    ada = world.create("ada");
    bob = world.create("bob");
    for (int i = 0; i < 300; ++i) {
      sent.push_back(world.send(ada, bob, std::string(16'000, 'x')));
    }
    EXPECT_TRUE(world.machine().commit().has_value());
  }
  [[nodiscard]] std::string copy_path() const { return world.path() + ".copy"; }
  // Commits, finishes the copy in one step, and returns the position of the copy.
  Position finish_copy() {
    EXPECT_TRUE(world.machine().commit().has_value());
    const auto done = world.machine().copy_some(kAllPages);
    EXPECT_TRUE(done.has_value()) << done.error().what;
    EXPECT_TRUE(done && done->has_value());
    return done.value_or(std::nullopt).value_or(Position());
  }

  World world;
  User ada;
  User bob;
  std::vector<MessageId> sent;
};

// Makes one copy after another, and interleaves their steps randomly with commits, failed commits and
// checkpoints.
void live_and_copy(std::uint64_t seed) {
  SCOPED_TRACE("seed " + std::to_string(seed));
  World twin;
  Script script(twin, seed);
  for (int i = 0; i < 900; ++i) {
    script.step();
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
    ASSERT_TRUE(run_next(machine, twin.log()));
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
    live_and_copy(seed);
  }
}

// A transaction that is larger than the page cache writes ("spills") pages to disk before it commits. The
// copy must include these pages if the transaction commits, and exclude them if it is rolled back.
void spill_while_copying(bool roll_back) {
  FaultVfs vfs(kVfs);
  BigWorld big(kVfs);
  World& world = big.world;
  ASSERT_TRUE(world.machine().begin_copy(big.copy_path()).has_value());
  ASSERT_EQ(world.machine().copy_some(600), StateResult<std::optional<Position>>(std::nullopt));
  const auto wal_bytes = [&] { return std::filesystem::file_size(world.path() + "-wal"); };
  const std::uintmax_t before = wal_bytes();
  (void)world.mark(big.bob, big.sent);
  (void)world.erase(big.bob, big.sent);
  (void)world.erase(big.ada, big.sent);  // Frees the messages' pages, which the following sends reuse.
  for (int i = 0; i < 2'500; ++i) {
    (void)world.send(big.bob, big.ada, std::string(16'000, 'y'));
  }
  ASSERT_GT(wal_bytes(), before + 1'000'000) << "pages were written before the commit";
  EXPECT_EQ(world.machine().copy_some(kAllPages), StateResult<std::optional<Position>>(std::nullopt))
      << "not while something is not committed";
  if (roll_back) {
    vfs.fail_writes_after(0, SQLITE_IOERR_WRITE);
    ASSERT_FALSE(world.machine().commit().has_value());
    vfs.heal();
  }
  const Position position = big.finish_copy();
  EXPECT_EQ(position, world.machine().applied());
  EXPECT_EQ(position < world.position(), roll_back);
  const auto copy = inspect_state({.path = big.copy_path()});
  ASSERT_TRUE(copy.has_value()) << copy.error().what;
  EXPECT_EQ(copy->hash, world.machine().hash());
}

TEST(StateCopy, ContainsATransactionThatSpilledToDisk) { spill_while_copying(false); }
TEST(StateCopy, OmitsATransactionThatSpilledAndWasRolledBack) { spill_while_copying(true); }

TEST(StateCopy, CanBeOpenedAndCaughtUpFromItsPosition) {
  BigWorld big;
  World& world = big.world;
  ASSERT_TRUE(world.machine().begin_copy(big.copy_path()).has_value());
  (void)world.erase(big.bob, big.sent);
  const Position position = big.finish_copy();
  EXPECT_FALSE(world.machine().is_copying());
  struct stat info{};
  ASSERT_EQ(stat(big.copy_path().c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 0777U, 0600U);
  for (const char* beside : {"-wal", "-shm", "-journal"}) {
    EXPECT_FALSE(std::filesystem::exists(big.copy_path() + beside)) << beside;
  }
  (void)world.send(big.bob, big.ada, "later");
  (void)world.create("eve");
  {
    const auto copy = StateMachine::open({.path = big.copy_path()});
    ASSERT_TRUE(copy.has_value()) << copy.error().what;
    EXPECT_EQ((*copy)->applied(), position);
    EXPECT_EQ((*copy)->cluster_id(), world.machine().cluster_id());
    while ((*copy)->applied() < world.position()) {
      ASSERT_TRUE(run_next(**copy, world.log()));
    }
    ASSERT_TRUE((*copy)->commit().has_value());
  }
  EXPECT_TRUE(testing::dump(big.copy_path()) == world.dumped());
}

TEST(StateCopy, CompletesWhileReadersAreActive) {
  BigWorld big;
  World& world = big.world;
  std::atomic<bool> is_done = false;
  std::atomic<int> snapshots = 0;
  std::thread reading([&] {
    const auto reader = Reader::open(world.options());
    while (!is_done) {
      EXPECT_TRUE((*reader)->begin().has_value());
      EXPECT_TRUE((*reader)->messages(big.bob.id, {.page = {.page_size = 20}}).has_value());
      (*reader)->end();
      ++snapshots;
    }
  });
  while (snapshots == 0) {
    std::this_thread::yield();
  }
  ASSERT_TRUE(world.machine().begin_copy(big.copy_path()).has_value());
  std::optional<Position> copied;
  for (int step = 0; !copied; ++step) {
    (void)world.send(big.ada, big.bob, "meanwhile");
    (void)world.mark(big.bob, {big.sent[static_cast<std::size_t>(step) % big.sent.size()]});
    ASSERT_TRUE(world.machine().commit().has_value());
    const auto done = world.machine().copy_some(10);
    ASSERT_TRUE(done.has_value()) << done.error().what;
    copied = *done;
  }
  is_done = true;
  reading.join();
  EXPECT_EQ(*copied, world.machine().applied());
  EXPECT_TRUE(testing::dump(big.copy_path()) == world.dumped());
}

// Makes writes to the copy fail with a full disk. The first failure happens either in a step of the copy, or
// in a commit that updates pages which have already been copied.
void fill_the_disk_of_the_copy(bool at_a_commit) {
  FaultVfs vfs(kVfs);
  vfs.fail_only(".copy");
  BigWorld big(kVfs);
  StateMachine& machine = big.world.machine();
  ASSERT_TRUE(machine.begin_copy(big.copy_path()).has_value());
  ASSERT_TRUE(machine.copy_some(at_a_commit ? 1'000 : 1).has_value());
  vfs.fail_writes_after(0, SQLITE_FULL);
  (void)big.world.mark(big.bob, big.sent);
  (void)big.world.erase(big.bob, big.sent);
  ASSERT_TRUE(machine.commit().has_value()) << "the state has nothing to do with it";
  EXPECT_EQ(vfs.failures() > 0, at_a_commit);
  const auto failed = machine.copy_some(kAllPages);
  ASSERT_FALSE(failed.has_value());
  EXPECT_TRUE(failed.error().is_disk_full) << failed.error().what;
  EXPECT_FALSE(machine.is_copying());
  EXPECT_FALSE(std::filesystem::exists(big.copy_path()));
  (void)big.world.send(big.ada, big.bob, "the state goes on");
  vfs.heal();
  ASSERT_TRUE(machine.begin_copy(big.copy_path()).has_value());
  EXPECT_EQ(big.finish_copy(), big.world.position());
  EXPECT_TRUE(testing::dump(big.copy_path()) == big.world.dumped());
}

TEST(StateCopy, FullDiskDuringAStepFailsOnlyTheCopy) { fill_the_disk_of_the_copy(false); }
TEST(StateCopy, FullDiskDuringACommitFailsOnlyTheCopy) { fill_the_disk_of_the_copy(true); }

TEST(StateCopy, LeavesNoPartialFileAndOverwritesNoExistingFile) {
  BigWorld big;
  StateMachine& machine = big.world.machine();
  EXPECT_FALSE(machine.begin_copy(big.world.path()).has_value()) << "its own file, above all";
  EXPECT_FALSE(machine.begin_copy(big.world.path() + "/nowhere").has_value());
  ASSERT_TRUE(machine.begin_copy(big.copy_path()).has_value());
  ASSERT_TRUE(machine.copy_some(500).has_value());
  machine.drop_copy();
  EXPECT_FALSE(std::filesystem::exists(big.copy_path()));
  ASSERT_TRUE(machine.begin_copy(big.copy_path()).has_value());
  ASSERT_TRUE(machine.copy_some(500).has_value());
  big.world.crash_and_open();
  EXPECT_FALSE(std::filesystem::exists(big.copy_path()));
  EXPECT_EQ(big.world.ids(big.bob).front(), big.sent.front());
}

}  // namespace
}  // namespace parley::chat
