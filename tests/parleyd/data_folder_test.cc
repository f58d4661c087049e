// Tests emptying a data folder (--reset), which must delete only the node's own files. Also tests setting a
// folder aside, and the warning about network file systems.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "parleyd/data_folder.h"
#include "parleyd/set_aside.h"
#include "wal/file_system.h"

namespace parley::parleyd {
namespace {

namespace fs = std::filesystem;

class DataFolder : public ::testing::Test {
 protected:
  void SetUp() override { fs::create_directories(path_ / "log"); }
  void TearDown() override { fs::remove_all(path_); }
  void create_file(const std::string& name) const { std::ofstream(path_ / name) << "content"; }

  [[nodiscard]] std::expected<void, std::string> reset_folder() const {
    return empty_data_folder(*files_, path_);
  }

  const std::unique_ptr<wal::FileSystem> files_ = wal::make_posix_file_system();
  const fs::path path_ = fs::temp_directory_path() / ("parleyd-folder-" + std::to_string(::getpid()));
};

constexpr const char* kSegment = "log/00000000000000000001.log";

TEST_F(DataFolder, ResetDeletesTheNodesFiles) {
  for (const char* name :
       {kSegment, "state.db", "state.db-wal", "state.db-shm", "state.db.of-lost-log-1", "state-2.db",
        "state-2.db.of-lost-log-0", "copy-7.db", "incoming.db", "removed", "admin.sock"}) {
    create_file(name);
  }
  ASSERT_TRUE(reset_folder());
  fs::remove(path_ / "log/lock");
  EXPECT_TRUE(fs::is_empty(path_ / "log"));
  fs::remove(path_ / "log");
  EXPECT_TRUE(fs::is_empty(path_));
}

// A data folder can contain files that the file system or a desktop created, for example if the folder is the
// root of a volume, or has been opened in a file manager.
TEST_F(DataFolder, ResetKeepsFilesOfFileSystemsAndDesktops) {
  create_file("state.db");
  create_file(kSegment);
  const std::vector<std::string> foreign_files = {".DS_Store",     "._state.db",         ".Trash-1000",
                                                  "log/.DS_Store", "log/.nfs0000000001", "log/lock"};
  for (const std::string& name : foreign_files) {
    create_file(name);
  }
  fs::create_directory(path_ / "lost+found");
  ASSERT_TRUE(reset_folder());
  EXPECT_FALSE(fs::exists(path_ / "state.db"));
  EXPECT_FALSE(fs::exists(path_ / kSegment));
  EXPECT_TRUE(fs::exists(path_ / "lost+found"));
  for (const std::string& name : foreign_files) {
    EXPECT_TRUE(fs::exists(path_ / name)) << name;
  }
}

TEST_F(DataFolder, ResetEmptiesALinkedBlobFolderButKeepsTheLink) {
  fs::create_directories(path_ / ".snapshot/disk/0a");
  fs::create_directory(path_ / ".snapshot/disk/lost+found");
  fs::create_directory_symlink(".snapshot/disk", path_ / "blobs");
  for (const char* name : {"blobs/0a/0a1b", "blobs/of-cluster-1", "blobs/thesis.tex"}) {
    create_file(name);
  }
  ASSERT_FALSE(reset_folder());
  fs::remove(path_ / "blobs/thesis.tex");
  ASSERT_TRUE(reset_folder());
  EXPECT_TRUE(fs::remove(path_ / "blobs/lost+found"));
  EXPECT_TRUE(fs::is_empty(path_ / ".snapshot/disk"));
}

TEST_F(DataFolder, ResetDeletesNothingIfTheFolderHasUnknownFiles) {
  create_file("state.db");
  create_file(kSegment);
  for (const char* name : {"thesis.tex", "log/thesis.log"}) {
    create_file(name);
    const auto refused = reset_folder();
    ASSERT_FALSE(refused);
    EXPECT_THAT(refused.error(), ::testing::HasSubstr("thesis"));
    EXPECT_TRUE(fs::exists(path_ / "state.db"));
    EXPECT_TRUE(fs::exists(path_ / kSegment));
    fs::remove(path_ / name);
  }
}

TEST_F(DataFolder, ResetDeletesNothingWhileAnotherProcessHoldsTheLock) {
  create_file("state.db");
  create_file(kSegment);
  auto lock = files_->lock_folder(path_ / "log");
  ASSERT_TRUE(lock);
  const auto refused = reset_folder();
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error(), ::testing::HasSubstr("another process is using this data folder"));
  EXPECT_TRUE(fs::exists(path_ / "state.db"));
  EXPECT_TRUE(fs::exists(path_ / kSegment));
  lock->reset();
  EXPECT_TRUE(reset_folder());
}

TEST_F(DataFolder, SettingAsideKeepsAllFiles) {
  fs::create_directories(path_ / "blobs/0a");
  const std::vector<std::string> names = {kSegment, "state.db", "state.db-wal", "blobs/0a/0a1b"};
  for (const std::string& name : names) {
    create_file(name);
  }
  const auto first = set_data_folder_aside(*files_, path_.string() + "/");
  ASSERT_TRUE(first) << first.error();
  EXPECT_EQ(set_data_folder_aside(*files_, path_), "");
  create_file("state.db");
  const auto second = set_data_folder_aside(*files_, path_);
  ASSERT_TRUE(second) << second.error();
  ASSERT_TRUE(reset_folder());
  EXPECT_NE(*first, *second);
  EXPECT_TRUE(fs::exists(*second + "/state.db"));
  for (const std::string& name : names) {
    EXPECT_TRUE(fs::exists(*first + "/" + name)) << name;
    EXPECT_FALSE(fs::exists(path_ / name)) << name;
  }
}

TEST_F(DataFolder, FailedSettingAsideMovesTheFilesBack) {
  fs::create_directories(path_ / "blobs/0a");
  create_file("blobs/0a/0a1b");
  create_file(kSegment);
  const auto aside = move_aside(*files_, path_, {path_ / "blobs/0a", path_ / kSegment, path_ / "absent"});
  ASSERT_FALSE(aside);
  EXPECT_THAT(aside.error(), ::testing::HasSubstr("nothing was deleted"));
  EXPECT_TRUE(fs::exists(path_ / "blobs/0a/0a1b"));
  EXPECT_TRUE(fs::exists(path_ / kSegment));
  EXPECT_THAT(files_->list(path_).value(), ::testing::ElementsAre("blobs", "log"));
}

// A link that points to itself cannot be examined, even by root.
TEST_F(DataFolder, SettingAsideFailsIfTheFolderOrItsLogCannotBeExamined) {
  create_file("state.db");
  fs::remove(path_ / "log");
  fs::create_symlink("log", path_ / "log");
  EXPECT_FALSE(set_data_folder_aside(*files_, path_));
  EXPECT_TRUE(fs::exists(path_ / "state.db"));
  EXPECT_FALSE(set_data_folder_aside(*files_, path_ / "log"));
}

TEST_F(DataFolder, ResetAcceptsAMissingFolder) { EXPECT_TRUE(empty_data_folder(*files_, path_ / "absent")); }

TEST_F(DataFolder, SharedFolderWarningIsReturnedForNfsButNotForExt4) {
  constexpr std::uint64_t kNfs = 0x6969;
  constexpr std::uint64_t kExt4 = 0xef53;
  EXPECT_THAT(shared_folder_warning("/srv/parley", kNfs).value_or(""),
              ::testing::AllOf(::testing::HasSubstr("/srv/parley"), ::testing::HasSubstr("NFS")));
  EXPECT_FALSE(shared_folder_warning("/srv/parley", kExt4));
  EXPECT_NE(file_system_type(path_), 0U);
  EXPECT_EQ(file_system_type(path_ / "absent"), 0U);
}

}  // namespace
}  // namespace parley::parleyd
