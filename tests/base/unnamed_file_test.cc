// Tests the creation of temporary files that have no name.
#include "base/os/unnamed_file.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "base/os/temporary_folder.h"

namespace parley::base {
namespace {

TEST(UnnamedFile, IsWritableAndLeavesTheFolderEmpty) {
  const auto folder = TemporaryFolder::create("parley-test");
  ASSERT_TRUE(folder) << folder.error();
  const auto file = create_unnamed_file(folder->path());
  ASSERT_TRUE(file) << file.error().message();
  EXPECT_EQ(::write(file->fd(), "abc", 3), 3);
  EXPECT_TRUE(std::filesystem::is_empty(folder->path()));
}

TEST(UnnamedFile, ReportsAMissingFolder) {
  const auto folder = TemporaryFolder::create("parley-test");
  ASSERT_TRUE(folder) << folder.error();
  const auto file = create_unnamed_file(folder->path() + "/missing");
  ASSERT_FALSE(file);
  EXPECT_EQ(file.error(), std::errc::no_such_file_or_directory);
}

}  // namespace
}  // namespace parley::base
