// Tests SQLite on the simulator's disk. Killing the process loses no committed transaction, a power failure
// loses no checkpointed transaction, and a full disk rejects writes.
#include "sim/environment/sqlite_disk.h"

#include <SQLiteCpp/Database.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "chat/sqlite/sqlite.h"

namespace parley::sim {
namespace {

const std::string kPath = "1/state.db";

class SqliteDiskTest : public ::testing::Test {
 protected:
  SqliteDiskTest() {
    files_.set_content("1/begun", "");
    open();
    db_->exec("PRAGMA journal_mode = WAL");
    db_->exec("PRAGMA synchronous = NORMAL");
    db_->exec("PRAGMA wal_autocheckpoint = 0");
    db_->exec("CREATE TABLE word (text TEXT)");
  }

  void open() {
    db_ = std::make_unique<SQLite::Database>(kPath, SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE, 0,
                                             disk_.vfs());
  }
  void insert_word(const std::string& word) { db_->exec("INSERT INTO word VALUES ('" + word + "')"); }
  [[nodiscard]] int word_count() const { return db_->execAndGet("SELECT count(*) FROM word").getInt(); }

  FaultyFileSystem files_{7};
  SqliteDisk disk_{files_};
  std::unique_ptr<SQLite::Database> db_;
};

TEST_F(SqliteDiskTest, KillLosesOnlyUncommittedData) {
  insert_word("kept");
  db_->exec("BEGIN");
  insert_word("lost");
  files_.kill();
  db_.reset();
  open();
  EXPECT_EQ(word_count(), 1);
}

TEST_F(SqliteDiskTest, PowerFailureKeepsCheckpointedData) {
  insert_word("kept");
  db_->exec("PRAGMA wal_checkpoint(TRUNCATE)");
  for (int i = 0; i < 50; ++i) {
    insert_word("unsynced");
  }
  files_.kill();
  db_.reset();
  files_.crash();
  open();
  EXPECT_EQ(db_->execAndGet("PRAGMA integrity_check").getString(), "ok");
  EXPECT_GE(word_count(), 1);
  EXPECT_LT(word_count(), 51);
}

TEST_F(SqliteDiskTest, FullDiskRejectsWrites) {
  disk_.set_full(true);
  EXPECT_THROW(insert_word("much"), SQLite::Exception);
  disk_.set_full(false);
  insert_word("more");
  EXPECT_EQ(word_count(), 1);
}

TEST_F(SqliteDiskTest, ReaderKeepsItsSnapshotDuringWrites) {
  insert_word("one");
  SQLite::Database reader(kPath, SQLite::OPEN_READONLY, 0, disk_.vfs());
  const auto count = [&reader] { return reader.execAndGet("SELECT count(*) FROM word").getInt(); };
  reader.exec("BEGIN");
  EXPECT_EQ(count(), 1);
  insert_word("two");
  EXPECT_EQ(count(), 1);
  reader.exec("COMMIT");
  EXPECT_EQ(count(), 2);
}

// After a failed sync, the kernel treats the unwritten pages as clean, and the next sync succeeds without
// writing them. The state must therefore write those pages again.
TEST(StateOnSimulatedDisk, DataIsRewrittenAfterFailedSync) {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    FaultyFileSystem files(seed);
    SqliteDisk disk(files);
    files.set_content("1/begun", "");
    const chat::StateOptions options{.path = kPath, .vfs = disk.vfs()};
    auto db = chat::open_for_writing(options);
    db->exec("CREATE TABLE word (text TEXT)");
    for (int i = 0; i < 50; ++i) {
      db->exec("INSERT INTO word VALUES (hex(randomblob(500)))");
    }
    disk.fail_next_sync();
    EXPECT_THROW(db->exec("PRAGMA wal_checkpoint(PASSIVE)"), SQLite::Exception);
    db.reset();
    db = chat::open_for_writing(options);
    db->exec("PRAGMA wal_checkpoint(PASSIVE)");
    files.kill();
    db.reset();
    files.crash();
    db = chat::open_for_writing(options);
    EXPECT_EQ(db->execAndGet("PRAGMA integrity_check").getString(), "ok") << seed;
    EXPECT_EQ(db->execAndGet("SELECT count(*) FROM word").getInt(), 50) << seed;
  }
}

}  // namespace
}  // namespace parley::sim
