// Tests ProfileStore: file permissions, reserving space before saving, and the errors for invalid files.
#include "cli/context/profile.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <cstdlib>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include "tests/support/test_folder.h"

namespace parley::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::SizeIs;

class ProfileTest : public ::testing::Test {
 protected:
  [[nodiscard]] static unsigned mode(const std::filesystem::path& path) {
    struct stat status{};
    ::stat(path.c_str(), &status);
    return status.st_mode & 0777U;
  }
  [[nodiscard]] static std::vector<std::string> files_in(const std::filesystem::path& folder) {
    std::vector<std::string> names;
    for (const auto& entry : std::filesystem::directory_iterator(folder)) {
      names.push_back(entry.path().filename());
    }
    return names;
  }
  // Reserves space for `largest`, and then saves `profile` in that space.
  [[nodiscard]] static std::expected<void, std::string> reserve_and_save(const ProfileStore& store,
                                                                         const Profile& largest,
                                                                         const Profile& profile) {
    auto reserved = store.reserve_file(largest);
    return reserved ? reserved->commit(profile) : std::unexpected(reserved.error());
  }
  test::TestFolder folder_;
  std::filesystem::path root_{folder_.path()};
};

TEST_F(ProfileTest, SavesProfileWithOwnerOnlyPermissions) {
  ::umask(0);
  const ProfileStore store(root_ / "config" / "parley", "work");
  EXPECT_EQ(store.load(), Profile{});
  const Profile profile{
      .servers = {"a:1", "[::1]:2"}, .account = "ann", .account_id = 1ULL << 62U, .token = "s3cret\"\\"};
  ASSERT_TRUE(reserve_and_save(store, profile, profile).has_value());
  EXPECT_EQ(store.load(), profile);
  EXPECT_EQ(mode(root_ / "config" / "parley"), 0700U);
  EXPECT_EQ(mode(root_ / "config" / "parley" / "work.toml"), 0600U);
  EXPECT_THAT(files_in(root_ / "config" / "parley"), ElementsAre("work.toml")) << "no temporary file remains";
}

// The padding of a larger reservation must not remain in the saved file.
TEST_F(ProfileTest, SavedProfileMayBeSmallerThanReservation) {
  const ProfileStore store(root_, "p");
  const Profile largest{.servers = {"a:1", "b:2"}, .account = "ann", .token = std::string(256, 'x')};
  for (const Profile& profile : {Profile{.account = "ann", .token = "t"}, largest, Profile{}}) {
    ASSERT_TRUE(reserve_and_save(store, largest, profile).has_value());
    EXPECT_EQ(store.load(), profile);
  }
  ASSERT_TRUE(reserve_and_save(store, largest, {}).has_value());
  const auto size_bytes = std::filesystem::file_size(root_ / "p.toml");
  ASSERT_TRUE(reserve_and_save(store, {}, {}).has_value());
  EXPECT_EQ(std::filesystem::file_size(root_ / "p.toml"), size_bytes);
}

TEST_F(ProfileTest, ReservationAllocatesSpaceAndReleasesItIfUnused) {
  const ProfileStore store(root_, "p");
  const Profile before{.account = "ann", .token = "t"};
  ASSERT_TRUE(reserve_and_save(store, before, before).has_value());
  {
    const auto reserved = store.reserve_file({.token = std::string(256, 'x')});
    ASSERT_TRUE(reserved.has_value());
    ASSERT_THAT(files_in(root_), SizeIs(2));
    for (const auto& entry : std::filesystem::directory_iterator(root_)) {
      EXPECT_GE(entry.file_size(), entry.path() == store.file() ? 1U : 256U) << entry.path();
    }
  }
  EXPECT_THAT(files_in(root_), ElementsAre("p.toml"));
  EXPECT_EQ(store.load(), before);
}

TEST_F(ProfileTest, FailedRenameLeavesNoTemporaryFile) {
  const ProfileStore store(root_, "p");
  {
    auto reserved = store.reserve_file({});
    ASSERT_TRUE(reserved.has_value());
    std::filesystem::create_directories(root_ / "p.toml");
    const auto saved = reserved->commit({});
    ASSERT_FALSE(saved.has_value());
    EXPECT_THAT(saved.error(), HasSubstr("cannot write " + (root_ / "p.toml").string() + ": "));
  }
  EXPECT_THAT(files_in(root_), ElementsAre("p.toml"));
}

TEST_F(ProfileTest, SavingTightensPermissionsOfExistingFile) {
  std::filesystem::create_directories(root_ / "parley");
  std::ofstream(root_ / "parley" / "default.toml") << "token = 'x'\n";
  ::chmod((root_ / "parley" / "default.toml").c_str(), 0644);
  const ProfileStore store(root_ / "parley", "default");
  EXPECT_EQ(store.load()->token, "x");
  ASSERT_TRUE(reserve_and_save(store, {}, {}).has_value());
  EXPECT_EQ(mode(root_ / "parley" / "default.toml"), 0600U);
}

TEST_F(ProfileTest, SyntaxErrorNamesFileAndLine) {
  std::filesystem::create_directories(root_);
  std::ofstream(root_ / "p.toml") << "token = 'x'\nservers = [\n";
  const auto profile = ProfileStore(root_, "p").load();
  ASSERT_FALSE(profile.has_value());
  EXPECT_THAT(profile.error(), HasSubstr("p.toml: line "));
}

TEST_F(ProfileTest, InvalidProfileErrorStatesTheCause) {
  const ProfileStore store(root_, "p");
  for (const auto& [text, expected_error] : std::vector<std::pair<std::string, std::string>>{
           {"token = 5", "line 2: token must be a string"},
           {"account = ['ann']", "line 2: account must be a string"},
           {"account_id = '1'", "line 2: account_id must be a whole"},
           {"servers = 'a:1'", "line 2: servers must be a list"},
           {"servers = ['a:1', 2]", "line 2: servers must be a list"}}) {
    std::ofstream(root_ / "p.toml") << "# it is damaged\n" << text << "\n";
    const auto profile = store.load();
    ASSERT_FALSE(profile.has_value()) << text;
    EXPECT_THAT(profile.error(), HasSubstr("p.toml: " + expected_error));
  }
  std::ofstream(root_ / "p.toml") << "token = 't'\nof_a_later_version = 5\n";
  EXPECT_EQ(store.load()->token, "t");
  std::filesystem::remove(root_ / "p.toml");
  std::filesystem::create_directories(root_ / "p.toml");
  const auto folder = store.load();
  ASSERT_FALSE(folder.has_value());
  EXPECT_THAT(folder.error(), HasSubstr("p.toml is a folder"));
}

TEST(ProfileName, CannotLeaveItsFolder) {
  EXPECT_TRUE(is_profile_name("work-2.b_C"));
  for (const char* const name : {"", ".", "..", "a/b", ".hidden", "a b", "\xc3\xbc"}) {
    EXPECT_FALSE(is_profile_name(name)) << name;
  }
}

}  // namespace
}  // namespace parley::cli
