// Tests snapshots on running nodes with compacted logs. A node that was offline for too long, or has lost its
// state, must receive a snapshot from another node.
#include <fcntl.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "tests/node/support/test_cluster.h"
#include "tests/support/wait_until.h"

namespace parley::node::testing {
namespace {

using parley::testing::wait_until;

namespace fs = std::filesystem;

constexpr std::uint64_t kSegmentBytes = 64UL * 1024;

class Snapshots : public ::testing::Test {
 protected:
  // The nodes retain so little log that a node which falls behind soon needs a snapshot.
  Snapshots()
      : cluster_(3, [](ReplicaOptions& options) {
          options.log.segment_size_bytes = kSegmentBytes;
          options.limits.log = {
              .keep_bytes = kSegmentBytes, .keep_entries = 50, .max_bytes = 2 * kSegmentBytes};
          options.limits.checkpoint_wal_size_bytes = 64UL * 1024;
        }) {
    cluster_.start_all();
    anna_ = cluster_.make_user(cluster_.wait_for_leader(), "anna");
  }

  void send(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
      const std::string body = std::to_string(bodies_.size()) + std::string(2'000, '.');
      ASSERT_TRUE(
          cluster_.write_with_retries(cluster_.wait_for_leader(), cluster_.message(anna_, anna_, body)));
      bodies_.push_back(body);
    }
  }
  // Returns whether node `id` has deleted its first log segment.
  [[nodiscard]] bool is_compacted(std::uint32_t id) const {
    return !fs::exists(cluster_.folder(id) + "/log/00000000000000000001.log");
  }
  void send_until_compacted(std::uint32_t id) {
    while (!is_compacted(id) && bodies_.size() < 5'000) {
      send(20);
    }
    ASSERT_TRUE(is_compacted(id));
  }
  void expect_messages_at(std::uint32_t id) {
    cluster_.wait_until_caught_up();
    const auto received = cluster_.inbox(id, ReadMode::linearizable, anna_);
    ASSERT_EQ(received.size(), bodies_.size());
    EXPECT_TRUE(received == bodies_);  // EXPECT_EQ would print megabytes on failure.
  }
  [[nodiscard]] bool has_installed_snapshot(std::uint32_t id) const {
    return fs::exists(cluster_.folder(id) + "/state-2.db");
  }

  TestCluster cluster_;
  TestUser anna_;
  std::vector<std::string> bodies_;
};

TEST_F(Snapshots, NodeBehindCompactedLogReceivesSnapshotAndLaterEntries) {
  const std::uint32_t leader = cluster_.wait_for_leader();
  const std::uint32_t offline = cluster_.other_than(leader);
  cluster_.stop(offline);
  send_until_compacted(leader);
  cluster_.start(offline);
  expect_messages_at(offline);
  EXPECT_TRUE(has_installed_snapshot(offline));
  EXPECT_FALSE(fs::exists(cluster_.folder(offline) + "/state.db")) << "the previous state is deleted";
  // The node must keep working with the installed state, also after a restart.
  send(10);
  cluster_.kill(offline);
  send(10);
  cluster_.start(offline);
  expect_messages_at(offline);
}

// The offline node stops before the cluster switches to the state format for bots and hooks, so installing
// the snapshot must also raise that node's state format.
TEST_F(Snapshots, CarryBotsHooksAndPushSubscriptions) {
  const std::uint32_t offline = cluster_.other_than(cluster_.wait_for_leader());
  cluster_.stop(offline);
  const auto write = [&](const chat::Command& command) {
    const WriteResult result = cluster_.write_with_retries(cluster_.wait_for_leader(), command);
    EXPECT_TRUE(result && result->verdict == chat::Verdict::done) << "command " << command.index() + 1;
    return result ? result->position.value() : 0;
  };
  const chat::Principal anna{anna_.account, anna_.session};
  const chat::SessionHash token = make_session_hash(1'000'000);
  const chat::LinkHash secret = chat::hash_link_code("secret");
  const chat::PushTarget target{.endpoint = "https://push.invalid/anna"};
  const chat::RoomId room(write(chat::CreateRoom{cluster_.new_request(), anna, {"ops", "ops"}}));
  const chat::AccountId bot(write(chat::CreateBot{.request = cluster_.new_request(), .name = "ci-bot"}));
  write(chat::SetBotRoom{.request = cluster_.new_request(), .bot = bot, .room = room});
  write(chat::SetBotToken{.request = cluster_.new_request(), .bot = bot, .hash = token});
  write(chat::SetRateLimits{.request = cluster_.new_request(), .bots = chat::RateLimit{1, 2}});
  write(chat::SubscribePush{cluster_.new_request(), anna, target});
  const chat::HookId hook(write(chat::CreateHook{.request = cluster_.new_request(),
                                                 .kind = chat::HookKind::incoming,
                                                 .bot = bot,
                                                 .room = room,
                                                 .secret = secret}));
  chat::PostHookMessage post{cluster_.new_request(), hook, secret, chat::hash_idempotency_key("key"),
                             "first"};
  write(post);
  send_until_compacted(cluster_.wait_for_leader());
  cluster_.start(offline);
  expect_messages_at(offline);
  ASSERT_TRUE(has_installed_snapshot(offline));

  // Applying these commands needs the rows from the snapshot. The first command repeats an idempotency key.
  post.request.id = cluster_.new_request().id;
  write(post);
  write(chat::SendMessage{
      .request = cluster_.new_request(), .principal = {bot, token}, .body = "second", .room = room});
  write(chat::PostHookMessage{
      .request = cluster_.new_request(), .hook = hook, .secret = secret, .body = "third"});
  std::vector<std::string> in_room;
  EXPECT_TRUE(cluster_.read(offline, ReadMode::linearizable, [&](chat::Reader& reader) {
    const chat::MessagePage page = reader.messages(anna.account, {.conversation = room}).value();
    std::ranges::transform(page.items, std::back_inserter(in_room), &chat::Message::body);
    EXPECT_EQ(reader.push_devices(anna.account).value().at(0).subscription.target, target);
    EXPECT_EQ(reader.integration_settings().value().bots, (chat::RateLimit{1, 2}));
  }));
  EXPECT_EQ(in_room, (std::vector<std::string>{"first", "second", "third"}));
}

TEST_F(Snapshots, AllNodesRestartFromCompactedLogsWithoutSnapshots) {
  for (const std::uint32_t id : {1U, 2U, 3U}) {
    send_until_compacted(id);
  }
  for (const std::uint32_t id : {1U, 2U, 3U}) {
    cluster_.kill(id);
  }
  cluster_.start_all();
  for (const std::uint32_t id : {1U, 2U, 3U}) {
    expect_messages_at(id);
    EXPECT_FALSE(has_installed_snapshot(id)) << "no node is sent a snapshot that it does not need";
  }
}

TEST_F(Snapshots, LostStateIsReplacedBySnapshot) {
  const std::uint32_t leader = cluster_.wait_for_leader();
  const std::uint32_t victim = cluster_.other_than(leader);
  const auto restart_without = [&](const std::string& state_file) {
    cluster_.stop(victim);
    for (const char* const suffix : {"", "-wal", "-shm"}) {
      fs::remove(cluster_.folder(victim) + "/" + state_file + suffix);
    }
    cluster_.start(victim);
  };
  send_until_compacted(victim);
  restart_without("state.db");
  expect_messages_at(victim);
  ASSERT_TRUE(has_installed_snapshot(victim));

  // The node also recovers if it loses a state that came from a snapshot.
  restart_without("state-2.db");
  expect_messages_at(victim);
  EXPECT_TRUE(fs::exists(cluster_.folder(victim) + "/state-3.db"));
}

// The test flips a bit in every page but the first. Without Parley's page checksums, SQLite would miss most
// of these flips, and return altered rows.
TEST_F(Snapshots, StateWithFlippedBitsIsReplacedBySnapshot) {
  constexpr std::streamoff kPageBytes = 4096;
  const std::uint32_t leader = cluster_.wait_for_leader();
  const std::uint32_t damaged = cluster_.other_than(leader);
  send_until_compacted(damaged);
  cluster_.stop(damaged);
  {
    const std::string path = cluster_.folder(damaged) + "/state.db";
    std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
    const auto size = static_cast<std::streamoff>(fs::file_size(path));
    for (std::streamoff at = 2 * kPageBytes - 1; at < size; at += kPageBytes) {
      file.seekg(at);
      const char flipped = static_cast<char>(file.get() ^ 1);
      file.seekp(at);
      file.put(flipped);
    }
  }
  cluster_.start(damaged);
  send(10);
  EXPECT_TRUE(wait_until([&] { return has_installed_snapshot(damaged); }));
  expect_messages_at(damaged);
  EXPECT_TRUE(wait_until([&] { return cluster_.node(damaged).status().trouble.empty(); }));
}

// A node rebuilds a state that it finds damaged at startup. Here the file cannot be opened at startup, so the
// node finds the damage later, when it has not applied any entry yet.
TEST_F(Snapshots, StateThatProvesDamagedAfterStartupIsReplacedAlthoughLogIsUncompacted) {
  const std::uint32_t damaged = cluster_.other_than(cluster_.wait_for_leader());
  send(1);
  cluster_.wait_until_caught_up();
  cluster_.stop(damaged);
  const std::string path = cluster_.folder(damaged) + "/state.db";
  for (const char* const suffix : {"", "-wal", "-shm"}) {
    fs::remove(path + suffix);
  }
  fs::create_directory(path);  // SQLite cannot open a folder, but does not report it as damaged.
  cluster_.start(damaged);
  ASSERT_TRUE(wait_until([&] { return !cluster_.node(damaged).status().trouble.empty(); }));

  // Exchange the folder for the file in one step. If the path were missing for a moment, the node could
  // create a new state there.
  const std::string garbage = cluster_.folder(damaged) + "/garbage";
  std::ofstream(garbage) << std::string(8'192, 'x');
  ASSERT_EQ(::renameat2(AT_FDCWD, garbage.c_str(), AT_FDCWD, path.c_str(), RENAME_EXCHANGE), 0);

  ASSERT_TRUE(wait_until([&] { return cluster_.node(damaged).status().trouble.empty(); }))
      << cluster_.node(damaged).status().trouble;
  EXPECT_TRUE(has_installed_snapshot(damaged));
  expect_messages_at(damaged);
}

// After a snapshot install, the state is in state-2.db instead of state.db, and that file name is recorded
// only in the log. If the log is lost, the node must still find state-2.db, and rename the file so that it is
// kept but no longer used.
TEST_F(Snapshots, InstalledStateIsSetAsideWhenLogIsLost) {
  const std::uint32_t leader = cluster_.wait_for_leader();
  const std::uint32_t victim = cluster_.other_than(leader);
  cluster_.stop(victim);
  send_until_compacted(leader);
  cluster_.start(victim);
  expect_messages_at(victim);
  ASSERT_TRUE(has_installed_snapshot(victim));
  cluster_.stop(victim);
  cluster_.wipe_log(victim);
  cluster_.start(victim);
  EXPECT_TRUE(fs::exists(cluster_.folder(victim) + "/state-2.db.of-lost-log-0"));
}

}  // namespace
}  // namespace parley::node::testing
