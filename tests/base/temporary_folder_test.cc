// Tests the creation and deletion of temporary folders.
#include "base/os/temporary_folder.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <optional>
#include <utility>

namespace parley::base {
namespace {

TEST(TemporaryFolder, IsPrivateAndIsDeletedWithItsContentsByItsLastOwner) {
  std::optional<TemporaryFolder> owner;
  {
    auto created = TemporaryFolder::create("parley-test");
    ASSERT_TRUE(created) << created.error();
    owner.emplace(*std::move(created));
  }
  const std::filesystem::path path = owner->path();
  EXPECT_EQ(std::filesystem::status(path).permissions(), std::filesystem::perms::owner_all);
  ASSERT_TRUE(std::ofstream(path / "file").is_open());
  owner.reset();
  EXPECT_FALSE(std::filesystem::exists(path));
}

TEST(TemporaryFolder, RemainsIfKept) {
  const auto parent = TemporaryFolder::create("parley-test");
  ASSERT_TRUE(parent) << parent.error();
  TemporaryFolder::create("kept", parent->path()).value().keep();
  EXPECT_FALSE(std::filesystem::is_empty(parent->path()));
}

TEST(TemporaryFolder, ErrorNamesTheParentAndTheCause) {
  const auto folder = TemporaryFolder::create("a", "/dev/null");
  ASSERT_FALSE(folder);
  EXPECT_EQ(folder.error(), "cannot create a temporary folder in /dev/null: Not a directory");
}

}  // namespace
}  // namespace parley::base
