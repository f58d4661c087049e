// Tests what a failed backup attempt leaves in a folder, and how backups recover from a full disk.
#include "operations/backups/backup_attempt.h"

#include <gmock/gmock.h>

#include "backup_repository/store/folder_store.h"
#include "tests/backup_repository/fake_s3.h"
#include "tests/backup_repository/fake_source.h"
#include "tests/support/test_folder.h"

namespace parley::operations {
namespace {

constexpr std::int64_t kStartTime_s = 1'800'000'000;

backup::SourceError no_space_for_the_copy() {
  return {.message = "the data disk is full", .is_disk_full = true};
}

class BackupAttemptTest : public ::testing::Test {
 public:
  BackupAttemptTest() {
    settings.repository.location = folder.path();
    settings.keep = {.recent = 3, .daily = 0, .weekly = 0, .monthly = 0};
  }

  // Backs up a new state with `blobs` new blobs, and returns the error or "success".
  std::string back_up(int blobs) {
    ++attempts;
    chat = {"state " + std::to_string(attempts), backup_repository::numbered_blobs(attempts * 100, blobs)};
    const BackupSourceFactory open_source = [&](const std::stop_token&) -> backup::SourceResult {
      if (source_error) {
        return std::unexpected(*source_error);
      }
      elapsed_s += copy_duration_s;
      return std::make_unique<backup_repository::FakeSource>(chat, record.cluster_id, attempts);
    };
    const auto now_unix_s = [this] { return kStartTime_s + attempts + elapsed_s; };
    const auto result = run_backup_attempt({settings, unused_sender, open_source, now_unix_s, record}, access,
                                           stop.get_token());
    return result ? "success" : result.error();
  }

  // Makes three backups, and then continues as a restored cluster whose policy keeps only one backup.
  void restore_after_three_backups() {
    for (int backup = 0; backup < 3; ++backup) {
      ASSERT_EQ(back_up(1), "success");
    }
    elapsed_s = 60;
    record = {.cluster_id = {.bytes = {2}},
              .predecessors = {record.cluster_id},
              .since_unix_s = kStartTime_s + elapsed_s};
    settings.keep.recent = 1;
  }

  [[nodiscard]] int count_objects(const std::string& prefix) const {
    int count = 0;
    const auto add = [&count](const backup_repository::ListedObject&) {
      ++count;
      return backup_repository::Result<void>();
    };
    EXPECT_TRUE(access.store->list(prefix, add, {}));
    return count;
  }

  // The simulated disk is full once it holds `max_objects` data objects.
  [[nodiscard]] std::filesystem::space_info measure() const {
    constexpr std::uint64_t kDiskBytes = std::uint64_t{1} << 40U;
    const int objects = count_objects("data/");
    if (objects >= stop_at_objects) {
      stop.request_stop();
    }
    return {.capacity = kDiskBytes, .free = 0, .available = objects < max_objects ? kDiskBytes : 0};
  }

  const test::TestFolder folder;
  BackupSettings settings;
  BackupRecord record{.cluster_id = {.bytes = {1}}};
  backup_repository::FakeS3 unused_sender;
  const backup_repository::RepositoryAccess access{std::make_shared<backup_repository::FolderStore>(
      folder.path(), [this](const std::filesystem::path&) { return measure(); })};
  backup_repository::FakeChat chat;
  std::stop_source stop;
  std::optional<backup::SourceError> source_error;
  int attempts = 0;
  int copy_duration_s = 0;  // How far the clock advances while the state is copied.
  int elapsed_s = 0;
  int max_objects = 1'000;
  int stop_at_objects = 1'000;
};

// After a restore, an operator uses the backup's date to tell which erasures must be repeated. So the backup
// must contain everything that happened before that date.
TEST_F(BackupAttemptTest, BackupIsDatedBeforeTheStateIsCopied) {
  copy_duration_s = 600;
  ASSERT_EQ(back_up(1), "success");
  const auto backups = backup_repository::Repository::open(access, {})->list_backups().value();
  EXPECT_EQ(backups.at(0).summary->contents.created_unix_ms, 1'800'000'001'000U);
}

TEST_F(BackupAttemptTest, FirstBackupThatDoesNotFitLeavesNothingBehind) {
  max_objects = 5;
  EXPECT_THAT(back_up(20), ::testing::HasSubstr("lower backup-keep"));
  EXPECT_EQ(count_objects("data/") + count_objects("backups/") + count_objects("locks/"), 0);
}

TEST_F(BackupAttemptTest, LoweringBackupKeepFreesAFullDisk) {
  for (int backup = 0; backup < 3; ++backup) {
    ASSERT_EQ(back_up(1), "success");
  }
  const backup_repository::FakeChat newest = chat;
  max_objects = 10;
  EXPECT_THAT(back_up(1), ::testing::HasSubstr("lower backup-keep"));
  EXPECT_EQ(count_objects("backups/"), 3);
  // Three backups with three data objects each: the state, one blob and one index.
  EXPECT_EQ(count_objects("data/"), 9);
  settings.keep.recent = 1;
  EXPECT_THAT(back_up(1), ::testing::HasSubstr("try again"));
  EXPECT_TRUE(backup_repository::restore_fake_chat(access) == newest);
  EXPECT_EQ(back_up(1), "success");
}

TEST_F(BackupAttemptTest, LoweringBackupKeepAlsoFreesSpaceForTheCopyOfTheState) {
  ASSERT_EQ(back_up(1), "success");
  ASSERT_EQ(back_up(1), "success");
  settings.keep.recent = 1;
  source_error = backup::SourceError{"this node cannot apply committed entries"};
  EXPECT_EQ(back_up(1), source_error->message);
  EXPECT_EQ(count_objects("data/"), 6);
  source_error = no_space_for_the_copy();
  EXPECT_THAT(back_up(1), ::testing::HasSubstr(source_error->message));
  EXPECT_EQ(count_objects("data/"), 3);
}

TEST_F(BackupAttemptTest, FullDataDiskDoesNotPruneABucket) {
  ASSERT_EQ(back_up(1), "success");
  ASSERT_EQ(back_up(1), "success");
  settings.repository.location = "s3://bucket";
  settings.keep.recent = 1;
  source_error = no_space_for_the_copy();
  EXPECT_EQ(back_up(1), source_error->message);
  EXPECT_EQ(count_objects("backups/"), 2);
}

TEST_F(BackupAttemptTest, PredecessorsBackupsOutlastAStricterPolicyForThirtyDays) {
  restore_after_three_backups();
  elapsed_s += (30 * 86'400) - 60;
  ASSERT_EQ(back_up(1), "success");
  EXPECT_EQ(count_objects("backups/"), 4);

  elapsed_s += 120;
  ASSERT_EQ(back_up(1), "success");
  EXPECT_EQ(count_objects("backups/"), 1);
}

TEST_F(BackupAttemptTest, FullDataDiskSparesAPredecessorsBackupsForThirtyDays) {
  restore_after_three_backups();
  ASSERT_EQ(back_up(1), "success");
  source_error = no_space_for_the_copy();
  elapsed_s += 29 * 86'400;
  EXPECT_EQ(back_up(1), source_error->message);
  EXPECT_EQ(count_objects("backups/"), 4);

  elapsed_s += 2 * 86'400;
  EXPECT_THAT(back_up(1), ::testing::HasSubstr("try again"));
  EXPECT_EQ(count_objects("backups/"), 1);
}

TEST_F(BackupAttemptTest, FullBackupDiskPrunesAPredecessorsBackupsAtOnce) {
  restore_after_three_backups();
  max_objects = 10;
  EXPECT_THAT(back_up(1), ::testing::HasSubstr("try again"));
  EXPECT_EQ(count_objects("backups/"), 1);
}

TEST_F(BackupAttemptTest, InterruptedBackupKeepsItsObjectsForTheNextAttempt) {
  stop_at_objects = 5;
  EXPECT_THAT(back_up(20), ::testing::HasSubstr("interrupted"));
  stop = {};
  source_error = backup::SourceError{"this node cannot apply committed entries"};
  EXPECT_EQ(back_up(20), source_error->message);
  EXPECT_GE(count_objects("data/"), 5);
}

}  // namespace
}  // namespace parley::operations
