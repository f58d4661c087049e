// Tests File::write_synced() on the real file system. Writes of any size and alignment must end up at the
// right offset.
#include "wal/file_system.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <random>

#include "tests/support/test_folder.h"

namespace parley::wal {
namespace {

class PosixFileTest : public ::testing::Test {
 protected:
  [[nodiscard]] std::unique_ptr<File> make_file(std::size_t size_bytes) {
    auto file = files_->create(folder_.path() + "/file");
    EXPECT_TRUE(file && (*file)->write_at(0, std::string(size_bytes, '\0')) && (*file)->sync_data());
    return std::move(*file);
  }

  test::TestFolder folder_;
  std::unique_ptr<FileSystem> files_ = make_posix_file_system();
};

std::string random_text(std::mt19937_64& random, std::size_t size_bytes) {
  std::string text(size_bytes, '\0');
  for (char& c : text) {
    c = static_cast<char>('a' + random() % 26);
  }
  return text;
}

TEST_F(PosixFileTest, ConsecutiveSyncedWritesOfAnySizeAreStoredCorrectly) {
  constexpr std::size_t kSizeBytes = std::size_t{8} << 20U;
  const auto file = make_file(kSizeBytes);
  std::mt19937_64 random(4711);
  std::string expected;
  while (expected.size() < kSizeBytes - 700'000) {
    const std::size_t max_size = std::vector<std::size_t>{20, 4096, 20'000, 600'000}.at(random() % 4);
    const std::string text = random_text(random, 1 + random() % max_size);
    ASSERT_TRUE(file->write_synced(expected.size(), text));
    expected += text;
    if (random() % 8 == 0) {  // Occasionally mix in a read and an unsynced write.
      ASSERT_EQ(file->read_at(expected.size() - text.size(), text.size()).value(), text);
      const std::string more = random_text(random, 100);
      ASSERT_TRUE(file->write_at(expected.size(), more));
      expected += more;
    }
  }
  EXPECT_EQ(file->size_bytes().value(), kSizeBytes);
  expected.resize(kSizeBytes, '\0');
  EXPECT_TRUE(file->read_at(0, kSizeBytes).value() == expected);
  EXPECT_TRUE(files_->open(folder_.path() + "/file").value()->read_at(0, kSizeBytes).value() == expected);
}

TEST_F(PosixFileTest, RepeatedSyncedWriteOverwritesFirst) {
  const auto file = make_file(64 * 1024);
  ASSERT_TRUE(file->write_synced(0, "begin"));
  ASSERT_TRUE(file->write_synced(5, std::string(9000, 'x')));
  ASSERT_TRUE(file->write_synced(5, std::string(9000, 'y')));
  EXPECT_EQ(file->read_at(0, 9006).value(), "begin" + std::string(9000, 'y') + '\0');
}

}  // namespace
}  // namespace parley::wal
