// These tests check that ChecksumVfs combines the writes of a commit. They also check that combining the
// writes loses no data: every commit either reaches SQLite's WAL completely or returns an error.
#include <SQLiteCpp/Database.h>
#include <gtest/gtest.h>
#include <sqlite3.h>

#include <filesystem>
#include <memory>
#include <string>

#include "chat/sqlite/checksum_vfs.h"
#include "tests/chat/chat_harness.h"
#include "tests/chat/fault_vfs.h"

namespace parley::chat {
namespace {

class WalWriteBufferTest : public ::testing::Test {
 protected:
  // Opens a transaction that adds about 100 pages.
  static void apply_large_entries(StateMachine& machine) {
    for (int i = 0; i < 700; ++i) {
      const Position position = machine.applied().next();
      const AnnounceNode command{.node = base::NodeId(static_cast<std::uint32_t>(position.value())),
                                 .incarnation = base::Incarnation(1),
                                 .peer_address = std::string(500, 'x')};
      ASSERT_TRUE(machine.apply(position, {.cluster_time_ms = 1, .wall_unix_ms = 1}, encode(command)));
    }
  }
  // Runs `query` on a copy of the files, so that SQLite has to recover the WAL from its frames.
  [[nodiscard]] std::int64_t query_after_crash(const char* query) const {
    const test::TestFolder other_folder;
    const std::string copy = other_folder.path() + "/copy.db";
    std::filesystem::copy_file(options_.path, copy);
    std::filesystem::copy_file(options_.path + "-wal", copy + "-wal");
    SQLite::Database database(copy, SQLite::OPEN_READWRITE);
    EXPECT_EQ(database.execAndGet("PRAGMA integrity_check").getString(), "ok");
    return database.execAndGet(query).getInt64();
  }

  test::TestFolder folder_;
  testing::FaultVfs faults_{"parley-wal-write-buffer"};
  StateOptions options_{.path = folder_.path() + "/state.db",
                        .vfs = faults_.name(),
                        .disk = std::make_shared<ChecksumVfs>(faults_.name())};
};

TEST_F(WalWriteBufferTest, CommitOfAHundredPagesTakesFewWrites) {
  const auto machine = StateMachine::open(options_);
  ASSERT_TRUE(machine);
  apply_large_entries(**machine);
  const std::uint64_t writes_before = faults_.writes();
  ASSERT_TRUE((*machine)->commit());
  EXPECT_LE(faults_.writes() - writes_before, 8U);
  EXPECT_EQ(query_after_crash("SELECT count(*) FROM node"), 700);
}

TEST_F(WalWriteBufferTest, FailureOfAnyWriteFailsTheCommit) {
  const auto machine = StateMachine::open(options_);
  ASSERT_TRUE(machine);
  for (std::int64_t good_writes = 0;; ++good_writes) {
    apply_large_entries(**machine);
    const std::uint64_t failures_before = faults_.failures();
    faults_.fail_writes_after(good_writes, SQLITE_FULL);
    const auto committed = (*machine)->commit();
    const bool has_failed = faults_.failures() > failures_before;
    faults_.heal();
    ASSERT_EQ(committed.has_value(), !has_failed) << good_writes;
    ASSERT_EQ(query_after_crash("SELECT count(*) FROM node"), has_failed ? 0 : 700) << good_writes;
    if (!has_failed) {
      EXPECT_GE(good_writes, 4);
      return;
    }
    EXPECT_TRUE(committed.error().is_disk_full);
  }
}

// A transaction that exceeds the page cache writes frames before its commit. The commit overwrites some of
// them, and then reads the frames back and writes their headers again with new checksums.
TEST_F(WalWriteBufferTest, CommitThatRewritesEarlierFramesIsComplete) {
  SQLite::Database database(options_.path, SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE, 0,
                            options_.disk->vfs_name());
  database.exec(
      "PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA cache_size = 50;"
      "CREATE TABLE filler (version INTEGER, bytes BLOB); BEGIN;"
      "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 200)"
      "  INSERT INTO filler SELECT 1, randomblob(3000) FROM n;"
      "UPDATE filler SET version = 2 WHERE rowid <= 10");
  const std::string path = sqlite3_db_filename(database.getHandle(), nullptr);
  options_.disk->set_committing(path, true);
  database.exec("COMMIT");
  options_.disk->set_committing(path, false);
  EXPECT_EQ(query_after_crash("SELECT sum(version) FROM filler"), 210);
}

}  // namespace
}  // namespace parley::chat
