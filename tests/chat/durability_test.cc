// Tests how the state machine handles rollbacks, crashes, checkpoints and failing disks. See rules 3 and 7 in
// docs/protocol.md, and scenario J3 and sections E and F in tests/scenarios.md.
#include <fcntl.h>
#include <gmock/gmock.h>
#include <sys/stat.h>

#include <SQLiteCpp/Database.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <thread>

#include "tests/chat/chat_harness.h"
#include "tests/chat/fault_vfs.h"
#include "tests/chat/random_workload.h"

namespace parley::chat {
namespace {

using testing::ChatHarness;
using testing::FaultVfs;
using testing::RandomWorkload;
using testing::User;

constexpr const char* kVfs = "parley-fault";

// Scenario J3 of tests/scenarios.md: makes a COMMIT fail with the SQLite error `code`, and replays the log.
// No id may be assigned twice, and the rows must equal those of a state that had no failure.
void fail_commit_and_recover(int code, bool reopen) {
  FaultVfs vfs(kVfs);
  ChatHarness harness({}, kVfs);
  const User ada = harness.create_account("ada");
  const User bob = harness.create_account("bob");
  ASSERT_TRUE(harness.machine().commit().has_value());
  const Position committed = harness.machine().applied();
  const MessageId first = harness.send(ada, bob, "before");
  const MessageId second = harness.send(bob, ada, "before, too");

  vfs.fail_writes_after(0, code);
  const auto failed = harness.machine().commit();
  ASSERT_FALSE(failed.has_value());
  EXPECT_EQ(failed.error().is_disk_full, code == SQLITE_FULL);
  EXPECT_GT(vfs.failures(), 0U);
  vfs.heal();
  EXPECT_EQ(harness.machine().applied(), committed);
  EXPECT_EQ(harness.machine().uncommitted_entries(), 0U);
  if (reopen) {
    harness.crash_and_reopen();
  }
  harness.replay();
  EXPECT_GT(harness.send(ada, bob, "after"), second);
  const auto ids = harness.message_ids(bob);
  EXPECT_EQ(ids.front(), first) << "no id is duplicated or lost";
  ChatHarness twin;
  for (std::size_t i = 2; i <= harness.position().value(); ++i) {
    const auto& entry = harness.log()[i - 1];
    ASSERT_TRUE(twin.machine().apply(Position(i), entry.timestamp, entry.command).has_value());
  }
  EXPECT_EQ(harness.dump_state(), twin.dump_state());
}

TEST(Durability, J3_RecoversFromCommitOnFullDisk) { fail_commit_and_recover(SQLITE_FULL, false); }
TEST(Durability, J3_RecoversFromCommitOnFullDiskAfterReopening) {
  fail_commit_and_recover(SQLITE_FULL, true);
}
TEST(Durability, J3_RecoversFromCommitWithIoError) { fail_commit_and_recover(SQLITE_IOERR_WRITE, false); }
TEST(Durability, J3_RecoversFromCommitWithIoErrorAfterReopening) {
  fail_commit_and_recover(SQLITE_IOERR_WRITE, true);
}

// In each run, the disk begins to fail after a different number of writes: 0, 3, 6 and so on, up to 57. The
// final state must always equal that of a run without failures.
TEST(Durability, J3_ReachesTheSameStateAfterASampleOfWriteFailures) {
  ChatHarness twin;
  RandomWorkload workload(twin, 42);
  for (int i = 0; i < 120; ++i) {
    workload.step();
  }
  const std::string expected = twin.dump_state();
  std::uint64_t failures = 0;
  for (std::int64_t fail_at = 0; fail_at < 60; fail_at += 3) {
    FaultVfs vfs(kVfs);
    ChatHarness harness({}, kVfs);
    vfs.fail_writes_after(fail_at, fail_at % 2 == 0 ? SQLITE_FULL : SQLITE_IOERR_WRITE);
    std::size_t attempts = 0;
    while (harness.machine().applied() < twin.position()) {
      ASSERT_LT(++attempts, 10'000U);
      const Position next = harness.machine().applied().next();
      bool succeeded = true;
      if (next == Position(1)) {  // The rollback also undid the bootstrap entry.
        succeeded = harness.machine()
                        .apply_bootstrap(
                            next, base::ClusterId{{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16}},
                            std::string(32, 's'))
                        .has_value();
      } else {
        const auto& entry = twin.log()[next.value() - 1];
        succeeded = harness.machine().apply(next, entry.timestamp, entry.command).has_value();
      }
      if (succeeded && next.value() % 7 == 0) {
        succeeded = harness.machine().commit().has_value();
      }
      if (!succeeded) {
        vfs.heal();
      }
    }
    failures += vfs.failures();
    vfs.heal();
    EXPECT_EQ(harness.dump_state(), expected) << "failed at write " << fail_at;
  }
  EXPECT_GT(failures, 10U) << "the fault fired";
}

TEST(Durability, FailedSyncMakesTheStateMachineUnusable) {
  FaultVfs vfs(kVfs);
  ChatHarness harness({}, kVfs);
  const User ada = harness.create_account("ada");
  StateOptions options = harness.options();
  options.path += ".synced";
  options.checkpoint_wal_size_bytes = 1;
  const auto machine = StateMachine::open(options);
  ASSERT_TRUE(machine.has_value());
  ASSERT_TRUE((*machine)->apply_no_op(Position(1)).has_value());
  ASSERT_TRUE((*machine)->commit().has_value());
  vfs.fail_syncs(true);
  const Position before = (*machine)->checkpointed();
  ASSERT_FALSE((*machine)->checkpoint_if_due().has_value());
  EXPECT_EQ((*machine)->checkpointed(), before);
  vfs.heal();
  EXPECT_FALSE((*machine)->apply_no_op(Position(2)).has_value())
      << "the failure must not be hidden by a retry";
  EXPECT_FALSE((*machine)->commit().has_value());
}

TEST(Durability, CheckpointPositionAdvancesOnlyAfterACompleteCheckpoint) {
  ChatHarness harness;
  StateOptions options = harness.options();
  options.path += ".own";
  options.checkpoint_wal_size_bytes = 1;
  const auto opened = StateMachine::open(options);
  StateMachine& machine = **opened;
  EXPECT_EQ(machine.checkpointed(), Position(0));
  ASSERT_TRUE(machine.apply_no_op(Position(1)).has_value());
  EXPECT_EQ(machine.checkpoint_if_due(), StateResult<bool>(false))
      << "no checkpoint runs inside a transaction";
  ASSERT_TRUE(machine.commit().has_value());
  EXPECT_EQ(machine.checkpoint_if_due(), StateResult<bool>(true));
  EXPECT_EQ(machine.checkpointed(), Position(1));
  // An open read snapshot prevents a complete checkpoint.
  const auto reader = Reader::open(options);
  ASSERT_TRUE(machine.apply_no_op(Position(2)).has_value());
  ASSERT_TRUE(machine.commit().has_value());
  ASSERT_TRUE((*reader)->begin().has_value());
  ASSERT_TRUE(machine.apply_no_op(Position(3)).has_value());
  ASSERT_TRUE(machine.commit().has_value());
  EXPECT_EQ(machine.checkpoint_if_due(), StateResult<bool>(false));
  EXPECT_EQ(machine.checkpointed(), Position(1));
  (*reader)->end();
  ASSERT_TRUE(machine.apply_no_op(Position(4)).has_value());
  ASSERT_TRUE(machine.commit().has_value());
  EXPECT_EQ(machine.checkpoint_if_due(), StateResult<bool>(true));
  EXPECT_EQ(machine.checkpointed(), Position(4));
}

TEST(Durability, SqliteWalStaysBoundedDespiteReaders) {
  ChatHarness harness;
  StateOptions options = harness.options();
  options.path += ".own";
  options.checkpoint_wal_size_bytes = 100'000;
  const auto opened = StateMachine::open(options);
  const auto reader = Reader::open(options);
  std::uintmax_t largest = 0;
  for (std::uint64_t i = 1; i < 400; ++i) {
    ASSERT_TRUE((*opened)
                    ->apply(Position(i), {.cluster_time_ms = 1, .wall_unix_ms = 1},
                            encode(AnnounceNode{.node = base::NodeId(static_cast<std::uint32_t>(i)),
                                                .incarnation = base::Incarnation(1),
                                                .peer_address = std::string(500, 'x')}))
                    .has_value());
    ASSERT_TRUE((*opened)->commit().has_value());
    ASSERT_TRUE((*reader)->begin().has_value());
    ASSERT_TRUE((*opened)->checkpoint_if_due().has_value());
    (*reader)->end();
    largest = std::max(largest, std::filesystem::file_size(options.path + "-wal"));
  }
  EXPECT_LT(largest, 9 * options.checkpoint_wal_size_bytes);
  EXPECT_GT((*opened)->checkpointed(), Position(200));
}

AppliedCommand announce(StateMachine& machine, std::uint64_t position) {
  auto applied = machine.apply(Position(position), {.cluster_time_ms = 1, .wall_unix_ms = 1},
                               encode(AnnounceNode{.node = base::NodeId(static_cast<std::uint32_t>(position)),
                                                   .incarnation = base::Incarnation(1),
                                                   .peer_address = std::string(500, 'x')}));
  EXPECT_TRUE(applied.has_value());
  return applied ? *std::move(applied) : AppliedCommand();
}

// Transactions continue while another thread checkpoints the committed pages. SQLite can reuse its WAL from
// the beginning only after a checkpoint has copied all of it. Such complete checkpoints must happen regularly
// despite the new transactions, so that the size of SQLite's WAL stays bounded.
TEST(Durability, BackgroundCheckpointRunsWhileEntriesAreApplied) {
  ChatHarness harness;
  StateOptions options = harness.options();
  options.path += ".own";
  options.checkpoint_wal_size_bytes = 2'000'000;
  options.uses_background_checkpoints = true;
  const auto opened = StateMachine::open(options);
  StateMachine& machine = **opened;
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  std::uint64_t position = 0;
  int complete_checkpoints = 0;
  std::uintmax_t largest = 0;
  while (complete_checkpoints < 3 && std::chrono::steady_clock::now() < end) {
    const Position before = machine.checkpointed();
    for (int i = 0; i < 2'000 && !machine.is_background_checkpoint_done(); ++i) {
      (void)announce(machine, ++position);
    }
    ASSERT_TRUE(machine.commit().has_value());
    const auto is_complete = machine.checkpoint_if_due();
    ASSERT_TRUE(is_complete.has_value()) << is_complete.error().what;
    complete_checkpoints += *is_complete ? 1 : 0;
    EXPECT_GE(machine.checkpointed(), before);
    EXPECT_TRUE(!*is_complete || machine.checkpointed() == Position(position));
    largest = std::max(largest, std::filesystem::file_size(options.path + "-wal"));
  }
  EXPECT_EQ(complete_checkpoints, 3) << "all frames reached the database, so SQLite's WAL could restart";
  EXPECT_LT(largest, 8 * options.checkpoint_wal_size_bytes);
}

TEST(Durability, FailedSyncInBackgroundCheckpointMakesTheStateMachineUnusable) {
  FaultVfs vfs(kVfs);
  ChatHarness harness({}, kVfs);
  StateOptions options = harness.options();
  options.path += ".synced";
  options.checkpoint_wal_size_bytes = 1'000'000;
  options.uses_background_checkpoints = true;
  const auto opened = StateMachine::open(options);
  ASSERT_TRUE(opened.has_value());
  StateMachine& machine = **opened;
  std::uint64_t position = 0;
  while (position < 5'000) {
    (void)announce(machine, ++position);
  }
  ASSERT_TRUE(machine.commit().has_value());
  vfs.fail_syncs(true);
  ASSERT_EQ(machine.checkpoint_if_due(), StateResult<bool>(false)) << "the checkpoint has started";
  while (!machine.is_background_checkpoint_done()) {
    std::this_thread::yield();
  }
  EXPECT_FALSE(machine.checkpoint_if_due().has_value());
  EXPECT_EQ(machine.checkpointed(), Position(0));
  vfs.heal();
  EXPECT_FALSE(machine.apply_no_op(Position(position + 1)).has_value());
}

// The state commits and crashes at random points. It must end with the same rows as a twin that never
// crashed.
TEST(Durability, ReachesTheSameStateDespiteRandomCrashes) {
  for (const std::uint64_t seed : {1U, 2U, 3U, 4U, 5U}) {
    ChatHarness twin;
    RandomWorkload workload(twin, seed);
    for (int i = 0; i < 300; ++i) {
      workload.step();
    }
    const std::string expected = twin.dump_state();
    ChatHarness harness;
    std::mt19937_64 random(seed);
    while (harness.machine().applied() < twin.position()) {
      const Position next = harness.machine().applied().next();
      if (next == Position(1)) {
        const base::ClusterId cluster{{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16}};
        ASSERT_TRUE(harness.machine().apply_bootstrap(next, cluster, std::string(32, 's')).has_value());
      } else {
        const auto& entry = twin.log()[next.value() - 1];
        ASSERT_TRUE(harness.machine().apply(next, entry.timestamp, entry.command).has_value());
      }
      if (random() % 10 == 0) {
        ASSERT_TRUE(harness.machine().commit().has_value());
      }
      if (random() % 25 == 0) {
        const Position before = harness.machine().applied();
        harness.crash_and_reopen();
        EXPECT_LE(harness.machine().applied(), before);
        EXPECT_EQ(harness.machine().checkpointed(), harness.machine().applied());
      }
    }
    EXPECT_EQ(harness.dump_state(), expected) << "seed " << seed;
  }
}

TEST(Durability, ClusterIdAndTokenKeySurviveARestart) {
  ChatHarness harness;
  const auto key = harness.machine().token_key();
  ASSERT_TRUE(key.has_value());
  ASSERT_TRUE(harness.machine().commit().has_value());
  harness.crash_and_reopen();
  EXPECT_EQ(harness.machine().token_key()->bytes, key->bytes);
  EXPECT_EQ(harness.machine().cluster_id()->bytes[0], 1);
  EXPECT_EQ(harness.read().token_key()->bytes, key->bytes);
  EXPECT_EQ(harness.read().cluster_id(), *harness.machine().cluster_id());
}

TEST(Durability, StateFilesAreAccessibleOnlyToTheirOwner) {
  ChatHarness harness;
  (void)harness.create_account("ada");
  (void)harness.read();
  for (const char* suffix : {"", "-wal", "-shm"}) {
    struct stat info{};
    ASSERT_EQ(stat((harness.path() + suffix).c_str(), &info), 0) << suffix;
    EXPECT_EQ(info.st_mode & 0777U, 0600U) << suffix;
  }
}

TEST(Durability, RefusesToOpenAStateOfANewerFormat) {
  ChatHarness harness;
  ASSERT_TRUE(harness.machine().commit().has_value());
  const StateOptions options{.path = harness.path() + ".newer"};
  {
    ASSERT_TRUE(StateMachine::open(options).has_value());
  }
  SQLite::Database(options.path, SQLite::OPEN_READWRITE).exec("PRAGMA user_version = 99");
  const auto opened = StateMachine::open(options);
  ASSERT_FALSE(opened.has_value());
  EXPECT_TRUE(opened.error().is_newer_format);
  EXPECT_TRUE(Reader::open(options).error().is_newer_format);
}

TEST(Durability, ReportsAForeignFileAsDamaged) {
  ChatHarness harness;
  const StateOptions garbage{.path = harness.path() + ".garbage"};
  std::ofstream(garbage.path) << std::string(8'192, 'x');
  const auto opened = StateMachine::open(garbage);
  ASSERT_FALSE(opened.has_value());
  EXPECT_TRUE(opened.error().is_damaged);
  const StateOptions other{.path = harness.path() + ".other"};
  SQLite::Database(other.path, SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE).exec("CREATE TABLE t (x)");
  EXPECT_TRUE(StateMachine::open(other).error().is_damaged);
  EXPECT_FALSE(Reader::open({.path = harness.path() + ".nothing"}).has_value());
}

// The error must have `is_damaged` set, because that flag makes a node replace its state file. Without the
// flag, the node would try to open the same file forever.
TEST(Durability, ReportsAMissingStateRowAsDamage) {
  ChatHarness harness;
  const StateOptions options{.path = harness.path() + ".without-row"};
  ASSERT_TRUE(StateMachine::open(options).has_value());
  SQLite::Database(options.path, SQLite::OPEN_READWRITE).exec("DELETE FROM state");
  const auto opened = StateMachine::open(options);
  ASSERT_FALSE(opened.has_value());
  EXPECT_TRUE(opened.error().is_damaged) << opened.error().what;
}

TEST(Durability, UndecodableCommandStopsApplyingInsteadOfBeingSkipped) {
  ChatHarness harness;
  const auto applied = harness.machine().apply(Position(2), {}, "\xff\xff");
  ASSERT_FALSE(applied.has_value());
  EXPECT_TRUE(applied.error().is_newer_format);
  EXPECT_EQ(harness.machine().applied(), Position(1)) << "the entry must not be skipped";
}

// Overwrites the start of each of the pages 2 to 30. SQLite detects the damage, and the state machine must
// return it as an error, never as a command's result (rule 3).
TEST(Durability, DamagedPagesCauseAnErrorInsteadOfACommandResult) {
  ChatHarness harness;
  for (int i = 0; i < 50; ++i) {
    (void)harness.create_account("user" + std::to_string(i));
  }
  ASSERT_TRUE(harness.machine().commit().has_value());
  // Reopening the state runs a checkpoint, which moves all pages into the database file.
  harness.crash_and_reopen();
  {
    std::fstream file(harness.path(), std::ios::in | std::ios::out | std::ios::binary);
    for (int page = 1; page < 30; ++page) {
      file.seekp(page * 4'096);
      file << std::string(64, '\x7f');
    }
  }
  std::filesystem::resize_file(harness.path() + "-wal", 0);
  const auto opened = StateMachine::open_for_test(harness.options(), harness.limits());
  if (opened) {
    const auto applied = (*opened)->apply((*opened)->applied().next(), harness.timestamp(),
                                          encode(CreateAccount{.request = harness.new_request_key(),
                                                               .name = "new",
                                                               .password_hash = "h",
                                                               .session = harness.new_session()}));
    ASSERT_FALSE(applied.has_value());
    EXPECT_TRUE(applied.error().is_damaged) << applied.error().what;
  } else {
    EXPECT_TRUE(opened.error().is_damaged) << opened.error().what;
  }
}

}  // namespace
}  // namespace parley::chat
