// Tests ChecksumVfs. A flipped bit in the state must cause an error, but a valid write by another program
// must not be mistaken for damage. See scenario F8 of tests/scenarios.md.
#include "chat/sqlite/checksum_vfs.h"

#include <SQLiteCpp/Database.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include "chat/query/reader.h"
#include "chat/search/search_index.h"
#include "chat/state_machine.h"
#include "tests/chat/chat_harness.h"
#include "tests/chat/fault_vfs.h"

namespace parley::chat {
namespace {

constexpr std::streamoff kPageBytes = 4096;

class ChecksumVfsTest : public ::testing::Test {
 protected:
  ChecksumVfsTest() {
    open();
    const base::ClusterId cluster{{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16}};
    EXPECT_TRUE(machine_->apply_bootstrap(Position(1), cluster, std::string(32, 's')));
    EXPECT_TRUE(machine_->commit());
    EXPECT_TRUE(machine_->checkpoint_if_due());
  }
  void open() {
    machine_.reset();
    options_.disk = std::make_shared<ChecksumVfs>(options_.vfs);  // A new VFS, as after a process restart.
    auto opened = StateMachine::open(options_);
    ASSERT_TRUE(opened.has_value()) << opened.error().what;
    machine_ = *std::move(opened);
  }
  void apply(int entries) {
    for (int i = 0; i < entries; ++i) {
      ASSERT_TRUE(machine_->apply_no_op(machine_->applied().next()));
      ASSERT_TRUE(machine_->commit());
      ASSERT_TRUE(machine_->checkpoint_if_due());
    }
  }
  // Grows the database until its checksums occupy more than one block of the checksum file.
  void grow_database() const {
    SQLite::Database database(options_.path, SQLite::OPEN_READWRITE, 0, options_.disk->vfs_name());
    database.exec("CREATE TABLE filler (bytes BLOB)");
    database.exec(
        "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 3000) "
        "INSERT INTO filler SELECT randomblob(3000) FROM n");
    database.exec("PRAGMA wal_checkpoint(PASSIVE)");
  }
  // Flips one bit in every page of the database. The first page is skipped, because it holds the file header,
  // which SQLite needs to open the database. A flip in a page's unallocated space could go unreported,
  // because ChecksumVfs also accepts a page if zeroing that space makes the checksum match. The flipped bit
  // is therefore in byte 7 (the page's count of fragmented bytes), which is never unallocated.
  void flip_bits() const {
    std::fstream file(options_.path, std::ios::in | std::ios::out | std::ios::binary);
    const auto size = static_cast<std::streamoff>(std::filesystem::file_size(options_.path));
    for (std::streamoff at = kPageBytes + 7; at < size; at += kPageBytes) {
      file.seekg(at);
      const char flipped = static_cast<char>(file.get() ^ 1);
      file.seekp(at);
      file.put(flipped);
    }
  }
  [[nodiscard]] bool can_read_all() const {
    SQLite::Database reader(options_.path, SQLite::OPEN_READONLY, 0, options_.disk->vfs_name());
    return reader.execAndGet("PRAGMA integrity_check").getString() == "ok";
  }

  testing::FaultVfs faulty_disk_{"faulty-checksum-file"};
  test::TestFolder folder_;
  StateOptions options_{.path = folder_.path() + "/state.db", .checkpoint_wal_size_bytes = 4096};
  std::unique_ptr<StateMachine> machine_;
};

TEST_F(ChecksumVfsTest, FlippedBitFailsTheReadAndMarksTheStateDamaged) {
  apply(3);
  EXPECT_TRUE(can_read_all());
  flip_bits();
  EXPECT_FALSE(machine_->is_damaged());
  EXPECT_FALSE(can_read_all());
  EXPECT_TRUE(machine_->is_damaged()) << "the writer also learns of the damage";
}

// SQLite rolls back a read transaction after an I/O error. A later query would see newer commits.
TEST_F(ChecksumVfsTest, NoQueryRunsInAReadSnapshotThatADamagedPageHasEnded) {
  apply(10);
  const auto reader = Reader::open(options_).value();
  ASSERT_TRUE(reader->begin());
  ASSERT_TRUE(reader->nodes());
  flip_bits();
  EXPECT_EQ(reader->account("ann").error().reason, "STATE_UNREADABLE");
  flip_bits();  // Restores the pages.
  EXPECT_FALSE(reader->has_snapshot());
  EXPECT_FALSE(reader->nodes());
  reader->end();
  ASSERT_TRUE(reader->begin());
  EXPECT_TRUE(reader->nodes());
  reader->end();
}

// A node forwards a call to the leader if the reason is STATE_UNREADABLE.
TEST_F(ChecksumVfsTest, SearchReportsADamagedPageAsAnErrorOfTheStateAndKeepsItsIndex) {
  apply(10);
  const auto reader = Reader::open(options_).value();
  ASSERT_TRUE(reader->begin());
  SearchIndex index(folder_.path() + "/search.db");
  flip_bits();
  const auto progress = index.advance(*reader, SearchIndex::Scope::everything);
  reader->end();
  ASSERT_FALSE(progress);
  EXPECT_EQ(progress.error().reason, "STATE_UNREADABLE");
  EXPECT_TRUE(index.has_file());
}

TEST_F(ChecksumVfsTest, DetectsFlippedBitAfterRestart) {
  apply(10);  // Afterwards, most pages are only in the database file and no longer in SQLite's WAL.
  machine_.reset();
  flip_bits();
  open();
  EXPECT_FALSE(can_read_all());
  EXPECT_TRUE(machine_->is_damaged());
}

TEST_F(ChecksumVfsTest, CheckpointByAnotherProcessWhileClosedIsNotDamage) {
  apply(10);
  machine_.reset();
  // This connection plays the other process. It checkpoints without updating the checksums.
  SQLite::Database(options_.path, SQLite::OPEN_READWRITE).exec("PRAGMA wal_checkpoint(PASSIVE)");
  open();
  EXPECT_TRUE(can_read_all());
  apply(10);
  EXPECT_TRUE(can_read_all());
}

// An older release writes to the state without updating the page checksums. That must not be mistaken for
// damage. The state machine recognizes such writes because they also leave the stored state hash out of date.
TEST_F(ChecksumVfsTest, WritesByAnOlderReleaseAreNotDamage) {
  apply(10);
  machine_.reset();
  {
    SQLite::Database older(options_.path, SQLite::OPEN_READWRITE);
    for (int i = 0; i < 10; ++i) {
      older.exec("UPDATE state SET applied = applied + 1; PRAGMA wal_checkpoint(PASSIVE)");
    }
  }
  open();
  EXPECT_TRUE(can_read_all());
  apply(10);
  EXPECT_TRUE(can_read_all());
  flip_bits();
  EXPECT_FALSE(can_read_all());
  EXPECT_TRUE(machine_->is_damaged()) << "checksums are verified again from then on";
}

TEST_F(ChecksumVfsTest, RestoredOlderCopyIsNotDamage) {
  apply(5);
  machine_.reset();
  const std::string copy = folder_.path() + "/copy";
  for (const char* const suffix : {"", "-wal"}) {
    std::filesystem::copy_file(options_.path + suffix, copy + suffix);
  }
  open();
  apply(20);
  machine_.reset();
  for (const char* const suffix : {"", "-wal"}) {
    std::filesystem::rename(copy + suffix, options_.path + suffix);
  }
  std::filesystem::remove(options_.path + "-shm");
  open();
  EXPECT_TRUE(can_read_all());
}

// Another program changes the state and deletes SQLite's WAL. Without that WAL, ChecksumVfs cannot tell which
// pages have changed, so the next process run discards all stored checksums. That run writes new checksums to
// only some blocks of the checksum file. If the discarded checksums stayed in the other blocks, a further
// restart would load and trust them. That must not happen.
TEST_F(ChecksumVfsTest, DiscardedChecksumsAreNotReloadedAfterRestart) {
  grow_database();
  machine_.reset();
  // The connection `tool` stands in for the other program. Like the sqlite3 shell, `tool` runs a checkpoint
  // and deletes SQLite's WAL when the connection closes.
  {
    SQLite::Database tool(options_.path, SQLite::OPEN_READWRITE);
    tool.exec("UPDATE filler SET bytes = randomblob(3000)");
  }
  open();
  apply(10);  // Writes new checksums into the file that held the discarded ones.
  open();
  EXPECT_TRUE(can_read_all());
}

// The constructor changes the database through a connection that does not use ChecksumVfs, so the stored
// checksums become outdated. Each test then opens the state while one kind of operation on the checksum file
// fails.
class OutdatedChecksumsTest : public ChecksumVfsTest {
 protected:
  OutdatedChecksumsTest() {
    grow_database();
    machine_.reset();
    SQLite::Database(options_.path, SQLite::OPEN_READWRITE)
        .exec("UPDATE filler SET bytes = randomblob(3000)");
    options_.vfs = faulty_disk_.name();
    faulty_disk_.fail_only_paths_ending_in("-sums");
  }
  void open_then_heal_and_restart() {
    open();
    ASSERT_GT(faulty_disk_.failures(), 0U);
    faulty_disk_.heal();
    apply(10);
    open();
  }
};

TEST_F(OutdatedChecksumsTest, AreNotReloadedIfEmptyingTheirFileFailedAtFirst) {
  faulty_disk_.fail_truncations(true);
  ASSERT_NO_FATAL_FAILURE(open_then_heal_and_restart());
  EXPECT_TRUE(can_read_all());
}

TEST_F(OutdatedChecksumsTest, AreNotReloadedIfOpeningTheirFileFailedAtFirst) {
  faulty_disk_.fail_opens(true);
  ASSERT_NO_FATAL_FAILURE(open_then_heal_and_restart());
  EXPECT_TRUE(can_read_all());
}

TEST_F(ChecksumVfsTest, CheckpointByAnotherProcessWhileOpenIsNotDamage) {
  SQLite::Database tool(options_.path, SQLite::OPEN_READWRITE);
  for (const char* const pragma : {"PRAGMA wal_checkpoint(PASSIVE)", "PRAGMA wal_checkpoint(RESTART)"}) {
    for (int i = 0; i < 10; ++i) {
      ASSERT_TRUE(machine_->apply_no_op(machine_->applied().next()));
      ASSERT_TRUE(machine_->commit());
      tool.exec(pragma);
      EXPECT_TRUE(can_read_all()) << pragma;
    }
  }
}

// After a failed sync, the kernel may drop the pages that a checkpoint wrote. An open reader keeps SQLite's
// WAL index alive, and that index still counts the pages as checkpointed. SQLite by itself would therefore
// not write the pages again, but reopening the state must do so. The test simulates the loss by restoring the
// earlier contents of the database file.
TEST_F(ChecksumVfsTest, RewritesPagesThatAFailedSyncLost) {
  const auto read_file = [this] {
    std::ifstream file(options_.path, std::ios::binary);
    return std::string(std::istreambuf_iterator<char>(file), {});
  };
  const auto reader = Reader::open(options_);
  ASSERT_TRUE(reader.has_value() && (*reader)->begin().has_value());
  (*reader)->end();
  const std::string before = read_file();
  do {  // Repeat until a checkpoint has copied all of SQLite's WAL into the database.
    ASSERT_TRUE(machine_->apply_no_op(machine_->applied().next()));
    ASSERT_TRUE(machine_->commit());
  } while (!machine_->checkpoint_if_due().value());
  const Position applied = machine_->checkpointed();
  const std::string after_checkpoint = read_file();
  ASSERT_NE(after_checkpoint, before);
  machine_.reset();
  std::fstream(options_.path, std::ios::in | std::ios::out | std::ios::binary) << before;
  const auto opened = StateMachine::open(options_);
  ASSERT_TRUE(opened.has_value()) << opened.error().what;
  EXPECT_GE((*opened)->checkpointed(), applied);
  const std::string copy = options_.path + "-copy";
  std::filesystem::copy_file(options_.path, copy);
  SQLite::Database database("file:" + copy + "?immutable=1", SQLite::OPEN_READONLY | SQLite::OPEN_URI);
  EXPECT_GE(database.execAndGet("SELECT applied FROM state").getInt64(),
            static_cast<std::int64_t>(applied.value()));
}

// Two checkpoints run without a restart of SQLite's WAL between them, and the second cannot open the checksum
// file. The file's header then holds the current salt of SQLite's WAL, which marks the checksums as valid,
// although the file lacks the second checkpoint's changes.
TEST_F(ChecksumVfsTest, ChecksumsThatCouldNotBeSavedAreNotDamageAfterARestart) {
  grow_database();
  options_.vfs = faulty_disk_.name();
  faulty_disk_.fail_only_paths_ending_in("-sums");
  open();
  {
    SQLite::Database writer(options_.path, SQLite::OPEN_READWRITE, 0, options_.disk->vfs_name());
    SQLite::Database reader(options_.path, SQLite::OPEN_READONLY, 0, options_.disk->vfs_name());
    const auto change_row = [&writer](int row) {
      writer.exec("UPDATE filler SET bytes = randomblob(3000) WHERE rowid = " + std::to_string(row));
    };
    change_row(1);
    reader.exec("BEGIN; SELECT count(*) FROM filler");  // This read keeps the WAL from restarting.
    writer.exec("PRAGMA wal_checkpoint(PASSIVE)");
    for (int row = 2; row <= 10; ++row) {
      change_row(row);
    }
    reader.exec("COMMIT");
    faulty_disk_.fail_opens(true);
    writer.tryExec("PRAGMA wal_checkpoint(PASSIVE)");
    ASSERT_GT(faulty_disk_.failures(), 0U);
    faulty_disk_.heal();
    change_row(11);  // Restarts the WAL if the checkpoint has succeeded.
  }
  open();
  EXPECT_TRUE(can_read_all());
}

// Opening the state rewrites SQLite's WAL, to make it durable. If a failure to open the WAL were ignored,
// SQLite's own attempt could succeed a moment later, and SQLite would then use a WAL that may not be durable.
TEST_F(ChecksumVfsTest, StateIsNotOpenedIfItsWalCannotBeRewritten) {
  apply(1);
  machine_.reset();
  faulty_disk_.fail_only_paths_ending_in("-wal");
  faulty_disk_.fail_opens(true);
  const auto opened = StateMachine::open({.path = options_.path, .vfs = faulty_disk_.name()});
  ASSERT_FALSE(opened.has_value());
  EXPECT_TRUE(opened.error().what.contains("cannot open " + options_.path + "-wal")) << opened.error().what;
}

TEST_F(ChecksumVfsTest, WorksWhenTheChecksumFileCannotBeCreated) {
  std::filesystem::remove(options_.path + "-sums");
  std::filesystem::create_directory(options_.path + "-sums");
  apply(10);
  EXPECT_TRUE(can_read_all());
  open();
  apply(10);
  EXPECT_TRUE(can_read_all());
}

}  // namespace
}  // namespace parley::chat
