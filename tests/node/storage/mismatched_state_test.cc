// Tests a node whose state file does not match its log. The file belongs to another cluster, is ahead of the
// log, is an old copy, or dates from before the bootstrap. It is put in place either while the node is
// stopped, or while the node is retrying to open a broken state.
#include <SQLiteCpp/Database.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "node/storage/data_folder.h"
#include "node/storage/snapshot_files.h"
#include "tests/node/support/test_cluster.h"
#include "tests/support/wait_until.h"

namespace parley::node::testing {
namespace {

namespace fs = std::filesystem;
using parley::testing::wait_until;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr std::chrono::milliseconds kReopenDelay{50};

// Opens and closes the state, which moves the contents of SQLite's WAL into the database file. That file can
// then be copied alone.
void checkpoint_state(const std::string& path) {
  const auto opened = chat::StateMachine::open({.path = path, .vfs = {}});
  ASSERT_TRUE(opened.has_value()) << opened.error().what;
}

// Creates a state of cluster `cluster_id` that has applied `applied` entries.
void make_state(const std::string& path, const base::ClusterId& cluster_id, std::uint64_t applied) {
  {
    const auto made = chat::StateMachine::open({.path = path, .vfs = {}});
    ASSERT_TRUE(made.has_value()) << made.error().what;
    chat::StateMachine& state = **made;
    ASSERT_TRUE(state.apply_bootstrap(base::Position(1), cluster_id, std::string(32, 's')));
    for (std::uint64_t position = 2; position <= applied; ++position) {
      ASSERT_TRUE(state.apply_no_op(base::Position(position)));
    }
    ASSERT_TRUE(state.commit());
  }
  checkpoint_state(path);
}

class WrongState : public ::testing::Test {
 protected:
  void SetUp() override {
    cluster_.start_all();
    static_cast<void>(cluster_.wait_for_leader());
    anna_ = cluster_.make_user(1, "anna");
    send("ours");
    cluster_id_ = cluster_.node(1).status().cluster_id;
  }
  void send(const std::string& body) {
    const auto sent = cluster_.write_with_retries(1, cluster_.message(anna_, anna_, body));
    ASSERT_TRUE(sent && sent->verdict == chat::Verdict::done);
  }
  [[nodiscard]] std::string state() const { return cluster_.folder(1) + "/state.db"; }
  [[nodiscard]] std::vector<std::string> inbox() { return cluster_.inbox(1, ReadMode::linearizable, anna_); }
  // Writes the state of a separate cluster to the path `to`. That state contains the account "stranger". Its
  // position is higher than the position of this test's cluster after SetUp().
  void make_foreign_state(const std::string& to) {
    TestCluster other(1);
    other.start_all();
    static_cast<void>(other.wait_for_leader());
    const TestUser stranger = other.make_user(1, "stranger");
    for (int i = 0; i < 20; ++i) {
      ASSERT_TRUE(other.write_with_retries(1, other.message(stranger, stranger, "theirs")));
    }
    other.stop(1);
    checkpoint_state(other.folder(1) + "/state.db");
    fs::copy_file(other.folder(1) + "/state.db", to, fs::copy_options::overwrite_existing);
  }
  void stop_and_remove_state() {
    cluster_.stop(1);
    checkpoint_state(state());
    remove_state();
  }
  void remove_state() const {
    // Remove the database last. Otherwise the running node could create a new one and pair it with the old
    // SQLite WAL.
    for (const char* suffix : {"-wal", "-shm", ""}) {
      fs::remove(state() + suffix);
    }
  }
  // Restarts the node with a state of an unsupported version, so that the node keeps retrying to open it.
  void start_with_a_state_that_cannot_be_opened() {
    stop_and_remove_state();
    SQLite::Database(state(), SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE).exec("PRAGMA user_version = 999");
    cluster_.start(1);
    ASSERT_TRUE(wait_until([&] { return !trouble().empty(); }));
  }
  [[nodiscard]] std::string trouble() { return cluster_.node(1).status().trouble; }
  [[nodiscard]] bool wait_for_status_text(const std::string& text) {
    return wait_until([&] { return trouble().contains(text); });
  }
  [[nodiscard]] std::vector<std::string> files() const {
    std::vector<std::string> names;
    for (const auto& entry : fs::directory_iterator(cluster_.folder(1))) {
      names.push_back(entry.path().filename());
    }
    return names;
  }
  void expect_reads_fail() {
    for (const ReadMode mode : {ReadMode::stale, ReadMode::linearizable}) {
      const auto read = cluster_.read(
          1, mode, [](chat::Reader&) { ADD_FAILURE() << "a foreign state was read as this node's own"; });
      ASSERT_FALSE(read);
      EXPECT_TRUE(is_state_broken(read.error())) << read.error().reason;
    }
  }
  void expect_own_accounts_only() {
    const auto done = cluster_.read(1, ReadMode::linearizable, [](chat::Reader& reader) {
      EXPECT_FALSE(reader.account("stranger").has_value());
      EXPECT_TRUE(reader.account("anna").has_value());
    });
    EXPECT_TRUE(done.has_value()) << done.error().message;
  }

  TestCluster cluster_{
      1, [](ReplicaOptions& options) { options.limits.apply.first_reopen_delay = kReopenDelay; }};
  TestUser anna_;
  base::ClusterId cluster_id_;
  test::TestFolder other_folder_;
};

TEST_F(WrongState, AtStartupForeignStateIsSetAsideAndRebuilt) {
  const std::string foreign = other_folder_.path() + "/strangers.db";
  ASSERT_NO_FATAL_FAILURE(make_foreign_state(foreign));
  stop_and_remove_state();
  fs::copy_file(foreign, state());
  cluster_.start(1);
  EXPECT_THAT(inbox(), ElementsAre("ours"));
  expect_own_accounts_only();
  EXPECT_TRUE(wait_until([&] { return trouble().empty(); })) << trouble();
  EXPECT_THAT(files(), Contains("state.db.of-another-cluster-0"));
  // Repeat the test, now with this cluster's log ahead of the foreign state.
  for (int i = 0; i < 40; ++i) {
    send("more");
  }
  stop_and_remove_state();
  fs::copy_file(foreign, state());
  cluster_.start(1);
  EXPECT_EQ(inbox().size(), 41U);
  expect_own_accounts_only();
  EXPECT_THAT(files(), Contains("state.db.of-another-cluster-0"));
  EXPECT_THAT(files(), Contains("state.db.of-another-cluster-1"));
  cluster_.stop(1);
  const auto set_aside = chat::StateMachine::open({.path = state() + ".of-another-cluster-0", .vfs = {}});
  ASSERT_TRUE(set_aside.has_value()) << set_aside.error().what;
  EXPECT_NE((*set_aside)->cluster_id(), cluster_id_);
}

TEST_F(WrongState, RunningNodeRejectsStateOfAnotherCluster) {
  const std::string foreign = cluster_.folder(1) + "/state.db.strangers";
  ASSERT_NO_FATAL_FAILURE(make_foreign_state(foreign));
  ASSERT_NO_FATAL_FAILURE(start_with_a_state_that_cannot_be_opened());
  fs::rename(foreign, state());
  ASSERT_TRUE(wait_for_status_text("another cluster")) << trouble();
  expect_reads_fail();
  EXPECT_THAT(files(), Contains("state.db")) << "an open database is not renamed";
  remove_state();
  ASSERT_TRUE(wait_until([&] { return trouble().empty(); })) << trouble();
  EXPECT_THAT(inbox(), ElementsAre("ours"));
  expect_own_accounts_only();
}

TEST_F(WrongState, RunningNodeRejectsStateAheadOfLog) {
  const std::string ahead = cluster_.folder(1) + "/state.db.ahead";
  ASSERT_NO_FATAL_FAILURE(make_state(ahead, cluster_id_, 10'000));
  ASSERT_NO_FATAL_FAILURE(start_with_a_state_that_cannot_be_opened());
  fs::rename(ahead, state());
  ASSERT_TRUE(wait_for_status_text("has applied entry 10000")) << trouble();
  expect_reads_fail();
  remove_state();
  ASSERT_TRUE(wait_until([&] { return trouble().empty(); })) << trouble();
  EXPECT_THAT(inbox(), ElementsAre("ours"));
}

TEST_F(WrongState, StateAheadOfLogPreventsStartup) {
  stop_and_remove_state();
  ASSERT_NO_FATAL_FAILURE(make_state(state(), cluster_id_, 10'000));
  const auto files = wal::make_posix_file_system();
  const auto opened = open_data_folder(*files, cluster_.folder(1), {.segment_size_bytes = 256UL * 1024}, {},
                                       {base::NodeId(1), {}});
  ASSERT_FALSE(opened.has_value());
  EXPECT_THAT(opened.error(), HasSubstr("do not belong together"));
  EXPECT_THAT(opened.error(), HasSubstr("--set-aside"));
}

TEST_F(WrongState, OldCopyCatchesUpFromLog) {
  cluster_.stop(1);
  checkpoint_state(state());
  const std::string old_copy = cluster_.folder(1) + "/state.db.old-copy";
  fs::copy_file(state(), old_copy);
  cluster_.start(1);
  send("since then");
  stop_and_remove_state();
  fs::copy_file(old_copy, state());
  cluster_.start(1);
  EXPECT_THAT(inbox(), ElementsAre("ours", "since then"));
  // Repeat the test, now putting the old copy in place while the node is running.
  ASSERT_NO_FATAL_FAILURE(start_with_a_state_that_cannot_be_opened());
  fs::rename(old_copy, state());
  ASSERT_TRUE(wait_until([&] { return trouble().empty(); })) << trouble();
  EXPECT_THAT(inbox(), ElementsAre("ours", "since then"));
}

// An interrupted quarantine can leave SQLite's WAL and the checksum file without their database.
TEST_F(WrongState, CompanionFilesWithoutTheirDatabaseAreIgnored) {
  cluster_.stop(1);
  cluster_.start(1);  // Opening the state runs a checkpoint, which writes the checksum file.
  send("in the WAL");
  EXPECT_EQ(inbox().size(), 2U);
  cluster_.kill(1);
  ASSERT_THAT(files(), ::testing::IsSupersetOf({"state.db-wal", "state.db-sums"}));
  fs::remove(state());
  for (int start = 0; start < 2; ++start) {
    cluster_.start(1);
    EXPECT_THAT(inbox(), ElementsAre("ours", "in the WAL"));
    EXPECT_EQ(trouble(), "");
    cluster_.stop(1);
  }
  EXPECT_THAT(files(), ::testing::Not(Contains("state.db.given-up")));
}

TEST_F(WrongState, EmptyStateMatchesAnyLog) {
  stop_and_remove_state();
  ASSERT_TRUE(chat::StateMachine::open({.path = state(), .vfs = {}}));
  cluster_.start(1);
  EXPECT_THAT(inbox(), ElementsAre("ours"));
  EXPECT_THAT(files(), Not(Contains(StartsWith("state.db.of-"))));
}

// Applied entries are committed to the state file with a delay. So after a kill the state is normally behind
// the log, and the node must keep using that state instead of renaming it and building a new one.
TEST_F(WrongState, StateBehindLogAfterKillIsKept) {
  for (int i = 0; i < 3; ++i) {
    send("before the kill");
    cluster_.kill(1);
    cluster_.start(1);
  }
  EXPECT_EQ(inbox().size(), 4U);
  EXPECT_THAT(files(), Not(Contains(StartsWith("state.db.of-"))));
  EXPECT_THAT(files(), Not(Contains(StartsWith(kQuarantinedFile))));
}

}  // namespace
}  // namespace parley::node::testing
