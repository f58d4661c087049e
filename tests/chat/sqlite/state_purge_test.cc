// Tests that the bytes of deleted rows are removed from the state's files (docs/purging.md).
#include <SQLiteCpp/Database.h>
#include <gtest/gtest.h>

#include <fstream>
#include <sstream>
#include <string>

#include "chat/sqlite/checksum_vfs.h"
#include "tests/chat/chat_harness.h"

namespace parley::chat {
namespace {

class StatePurge : public ::testing::Test {
 protected:
  StatePurge() {
    restart();
    EXPECT_TRUE(machine_->apply_bootstrap(Position(1), base::ClusterId{{1}}, std::string(32, 's')));
    EXPECT_TRUE(machine_->commit());
  }
  void restart() {
    machine_.reset();
    options_.disk = std::make_shared<ChecksumVfs>(options_.vfs);
    machine_ = StateMachine::open(options_).value();
  }
  [[nodiscard]] SQLite::Database connect(const std::string& vfs) const {
    return {options_.path, SQLite::OPEN_READWRITE, 0, vfs};
  }
  // Inserts rows of mixed sizes in a scattered order, which rebalances the table and its index often, and
  // then deletes the rows whose name and text contain "secret".
  void insert_and_delete_rows(const std::string& vfs) const {
    connect(vfs).exec(R"sql(
      PRAGMA secure_delete = ON;
      CREATE TABLE person (id INTEGER PRIMARY KEY, name TEXT UNIQUE, text TEXT);
      WITH RECURSIVE n(i, word) AS (
        SELECT 1, 'public' UNION ALL SELECT i + 1, iif(i % 3 = 0, 'secret', 'public') FROM n WHERE i < 9000)
      INSERT INTO person SELECT i * 7919 % 10007, (i * i % 997) || word || '-name' || i,
        replace(hex(zeroblob(iif(i % 100 = 0, 900, i * i % 31))), '00', word || '-text') FROM n;
      DELETE FROM person WHERE name LIKE '%secret%')sql");
  }
  void write_rows_with_earlier_release() {
    machine_.reset();
    insert_and_delete_rows({});
    restart();
  }
  void purge() {
    while (!machine_->clear_some_pages(50).value()) {
    }
    EXPECT_TRUE(machine_->purge_wal().value());
  }
  [[nodiscard]] std::string file_bytes(const char* suffix = "") const {
    std::ostringstream bytes;
    bytes << std::ifstream(options_.path + suffix, std::ios::binary).rdbuf();
    return bytes.str();
  }
  void overwrite_file(const std::string& bytes) const {
    std::fstream(options_.path, std::ios::in | std::ios::out | std::ios::binary) << bytes;
  }
  [[nodiscard]] bool files_contain(const char* text) const {
    return file_bytes().contains(text) || file_bytes("-wal").contains(text);
  }
  [[nodiscard]] bool is_intact() const {
    SQLite::Database database = connect(options_.disk->vfs_name());
    return database.tryExec("PRAGMA integrity_check") == SQLite::OK && !machine_->is_damaged() &&
           database.execAndGet("PRAGMA integrity_check").getString() == "ok" &&
           database.execAndGet("SELECT count(*) FROM person WHERE replace(text, 'public-text', '') = ''")
                   .getInt() == 6001;
  }

  test::TestFolder folder_;
  StateOptions options_{.path = folder_.path() + "/state.db"};
  std::unique_ptr<StateMachine> machine_;
};

TEST_F(StatePurge, ClearsStaleCopiesThatAnEarlierReleaseLeft) {
  write_rows_with_earlier_release();
  ASSERT_TRUE(files_contain("secret-name") && files_contain("secret-text")) << "secure_delete is not enough";
  purge();
  EXPECT_FALSE(files_contain("secret"));
  EXPECT_TRUE(is_intact());
}

TEST_F(StatePurge, CheckpointsWriteNoStaleCopies) {
  purge();
  insert_and_delete_rows(options_.disk->vfs_name());
  ASSERT_TRUE(files_contain("secret"));
  purge();
  EXPECT_FALSE(files_contain("secret"));
  EXPECT_TRUE(is_intact());
}

TEST_F(StatePurge, LostWritesOfClearedPagesAreNotDamage) {
  write_rows_with_earlier_release();
  ASSERT_TRUE(machine_->purge_wal().value());
  const std::string before = file_bytes();
  ASSERT_TRUE(machine_->clear_some_pages(100'000).value());
  machine_.reset();
  overwrite_file(before);
  restart();
  EXPECT_TRUE(is_intact());
  purge();
  EXPECT_FALSE(files_contain("secret"));
}

TEST_F(StatePurge, PageChecksumsSurvivePurgeAndRestart) {
  insert_and_delete_rows(options_.disk->vfs_name());
  purge();
  purge();
  machine_.reset();
  std::string bytes = file_bytes();
  bytes.at(bytes.find("public-text")) = 'P';
  overwrite_file(bytes);
  restart();
  EXPECT_FALSE(is_intact());
  EXPECT_TRUE(machine_->is_damaged());
}

TEST_F(StatePurge, ReaderPostponesPurgeOfWal) {
  SQLite::Database reader = connect(options_.disk->vfs_name());
  reader.exec("BEGIN; SELECT * FROM state");
  EXPECT_FALSE(machine_->purge_wal().value());
  reader.exec("COMMIT");
  EXPECT_TRUE(machine_->purge_wal().value());
  EXPECT_EQ(machine_->checkpointed(), machine_->applied());
}

}  // namespace
}  // namespace parley::chat
