// Tests inspect_state(), with which a node verifies a state file from elsewhere before using it.
#include <gmock/gmock.h>

#include <SQLiteCpp/Database.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <stop_token>
#include <string>

#include "chat/integrity/state_inspection.h"
#include "tests/chat/chat_harness.h"

namespace parley::chat {
namespace {

using testing::ChatHarness;
using testing::User;

// Provides a complete copy of a state. The name of its folder contains characters that are special in a URI.
class StateInspection : public ::testing::Test {
 protected:
  StateInspection() {
    std::filesystem::create_directory(folder_);
    const User ada = harness_.create_account("ada");
    for (int i = 0; i < 400; ++i) {
      (void)harness_.send(ada, ada, "message " + std::to_string(i));
    }
    EXPECT_TRUE(harness_.machine().commit().has_value());
    EXPECT_TRUE(harness_.machine().begin_copy(path_).has_value());
    EXPECT_EQ(harness_.machine().copy_some(1'000'000),
              StateResult<std::optional<Position>>(harness_.machine().applied()));
  }
  [[nodiscard]] std::string bytes() const {
    std::ifstream in(path_, std::ios::binary);
    return {std::istreambuf_iterator<char>(in), {}};
  }
  void write(std::size_t at, const std::string& bytes) const {
    std::fstream file(path_, std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(static_cast<std::streamoff>(at));
    file << bytes;
  }

  ChatHarness harness_;
  std::string folder_ = std::filesystem::path(harness_.path()).parent_path() / "a%41?b#c d";
  std::string path_ = folder_ + "/copy.db";
};

TEST_F(StateInspection, ReturnsPositionAndClusterIdWithoutChangingTheFile) {
  const std::string before = bytes();
  const auto found = inspect_state({.path = path_});
  ASSERT_TRUE(found.has_value()) << found.error().what;
  EXPECT_EQ(found->applied, harness_.position());
  EXPECT_EQ(found->cluster_id, *harness_.machine().cluster_id());
  EXPECT_EQ(bytes(), before);
  EXPECT_EQ(std::distance(std::filesystem::directory_iterator(folder_), {}), 1)
      << "the inspection creates no other files";
}

TEST_F(StateInspection, StopsWhenAStopIsRequested) {
  std::stop_source stop_source;
  stop_source.request_stop();
  EXPECT_FALSE(inspect_state({.path = path_}, stop_source.get_token()).has_value());
  EXPECT_FALSE(inspect_state({.path = path_}, stop_source.get_token(), InspectionThreads::two).has_value());
}

TEST_F(StateInspection, TwoThreadsComputeTheSameHashAndFindAChangedRow) {
  const auto found = inspect_state({.path = path_}, {}, InspectionThreads::two);
  ASSERT_TRUE(found.has_value()) << found.error().what;
  EXPECT_EQ(found->hash, harness_.machine().hash());
  write(bytes().find("message 399"), "M");
  const auto changed = inspect_state({.path = path_}, {}, InspectionThreads::two);
  ASSERT_FALSE(changed.has_value());
  EXPECT_THAT(changed.error().what, ::testing::HasSubstr("do not match the stored state hash"));
}

TEST_F(StateInspection, FindsDamageInAnyPage) {
  const std::string original = bytes();
  constexpr std::size_t kPage = 4'096;
  ASSERT_GT(original.size(), 20 * kPage);
  for (std::size_t page = 0; page < original.size() / kPage; ++page) {
    write(page * kPage, std::string(64, '\x7f'));
    for (const InspectionThreads threads : {InspectionThreads::one, InspectionThreads::two}) {
      const auto found = inspect_state({.path = path_}, {}, threads);
      ASSERT_FALSE(found.has_value()) << "page " << page;
      EXPECT_TRUE(found.error().is_damaged) << found.error().what;
    }
    write(page * kPage, original.substr(page * kPage, kPage));
  }
  EXPECT_TRUE(inspect_state({.path = path_}).has_value());
  std::filesystem::resize_file(path_, original.size() - kPage);
  EXPECT_FALSE(inspect_state({.path = path_}).has_value()) << "the file is truncated";
}

TEST_F(StateInspection, RejectsMissingForeignOpenAndNewerFiles) {
  EXPECT_FALSE(inspect_state({.path = path_ + ".missing"}).has_value());
  EXPECT_FALSE(std::filesystem::exists(path_ + ".missing"));
  SQLite::Database(path_ + ".other", SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE)
      .exec("CREATE TABLE t (x); PRAGMA user_version = 1");
  EXPECT_TRUE(inspect_state({.path = path_ + ".other"}).error().is_damaged);
  EXPECT_FALSE(inspect_state(harness_.options()).has_value())
      << "the state is in use, so data in SQLite's WAL would be missed";
  write(60, std::string("\0\0\0\x63", 4));  // Sets user_version in SQLite's file header to 99.
  EXPECT_TRUE(inspect_state({.path = path_}).error().is_newer_format);
}

}  // namespace
}  // namespace parley::chat
