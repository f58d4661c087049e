// Tests disk faults with real processes: log syncs that fail or stall, power failures, and full or read-only
// disks. These are scenarios J2, J3, J19, F1 and F12 of tests/scenarios.md. The faults come from a preloaded
// library and a small tmpfs.
#include <SQLiteCpp/SQLiteCpp.h>
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <csignal>
#include <string>
#include <thread>
#include <vector>

#include "tests/process/support/cluster.h"
#include "tests/process/support/node_faults.h"
#include "tests/process/support/send_workload.h"
#include "tests/process/support/small_disk.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

// Large enough to fill whole pages of the log. A small entry could share its page with a later batch, whose
// write would then store the entry by chance and hide a lost write.
const std::string kLargeBody(16'384, 'x');

std::vector<std::string> bodies(const std::vector<MessageRecord>& messages) {
  std::vector<std::string> bodies;
  for (const MessageRecord& message : messages) {
    bodies.push_back(message.body);
  }
  return bodies;
}

class DiskFaultSuite : public ::testing::Test {
 protected:
  [[nodiscard]] NodeFaults& faults(int node) { return faults_[static_cast<std::size_t>(node - 1)]; }

  void sign_up_ann() { ann_ = sign_up(*cluster_.client(), "ann"); }
  [[nodiscard]] std::unique_ptr<client::Client> client_for(const std::vector<int>& nodes) {
    auto client = cluster_.client(nodes);
    client->set_token(ann_);
    return client;
  }
  // Returns the message bodies in ann's inbox, as `node` has applied it.
  [[nodiscard]] std::vector<std::string> stale_inbox(int node) {
    v1::ListMessagesRequest list;
    list.set_stale(true);
    const auto response = client_for({node})->list_messages(list);
    EXPECT_TRUE(response.has_value()) << response.error().message;
    std::vector<std::string> inbox;
    for (const v1::Message& message : response.value_or(v1::ListMessagesResponse()).messages()) {
      inbox.push_back(message.body());
    }
    return inbox;
  }
  // Runs scenario J2. Sends a message while one follower (`other`) is down. On the second follower
  // (`victim`), log syncs stall or fail, depending on `sync`. The victim then restarts with a working disk.
  // The leader and the victim now form a majority, so the message is acknowledged. Finally the victim loses
  // power and the leader is killed for good. The message must survive.
  void run_j2(LogSync sync);

  std::vector<NodeFaults> faults_{3};
  Cluster cluster_{with_faults({.nodes = 3}, faults_)};
  std::string ann_;
};

void DiskFaultSuite::run_j2(LogSync sync) {
  const int leader = cluster_.wait_for_leader();
  const int victim = cluster_.all_but(leader)[0];
  const int other = cluster_.all_but(leader)[1];
  sign_up_ann();
  cluster_.wait_until_applied(cluster_.ids(), send_text(*client_for({leader}), "ann", "before"));
  // Kill the node instead of freezing it. A frozen node would later read the entry from its socket buffer,
  // and the message would survive even if the victim had lost it.
  cluster_.stop(other, SIGKILL);
  faults(victim).set_log_sync(sync);
  std::uint64_t position = 0;
  std::jthread sender(
      [&, client = client_for({leader, victim})] { position = send_text(*client, "ann", kLargeBody); });
  if (sync == LogSync::stalls) {
    ASSERT_TRUE(wait_until([&] { return faults(victim).is_stalled(); }));
    cluster_.stop(victim, SIGKILL);
  } else {
    ASSERT_TRUE(wait_until([&] { return !cluster_.is_running(victim); })) << "it ends itself";
    EXPECT_THAT(cluster_.log(victim), HasSubstr("write and sync"));
  }
  faults(victim).set_log_sync(LogSync::works);
  cluster_.start(victim);
  sender.join();
  ASSERT_NE(position, 0U) << "the leader and the restarted node acknowledge the write";

  cluster_.stop(victim, SIGKILL);
  [[maybe_unused]] const int pages = faults(victim).lose_power(cluster_.data_folder(victim));
  cluster_.stop(leader, SIGKILL);
  cluster_.start(other);
  cluster_.start(victim);
  cluster_.wait_for_leader_among({victim, other});
  for (const int node : {victim, other}) {
    EXPECT_EQ(bodies(inbox_of(cluster_, {node}, ann_)), (std::vector<std::string>{"before", kLargeBody}))
        << "node " << node;
  }
}

TEST_F(DiskFaultSuite, J02_WriteSurvivesKillBeforeSyncAndLaterPowerFailure) { run_j2(LogSync::stalls); }

TEST_F(DiskFaultSuite, J02_WriteSurvivesFailedSyncAndLaterPowerFailure) { run_j2(LogSync::fails); }

TEST_F(DiskFaultSuite, J02_FailedSyncOnLeaderLosesNothing) {
  const int leader = cluster_.wait_for_leader();
  SendWorkload workload(cluster_, "bob", "carl");
  workload.wait_for_more(20);
  faults(leader).set_log_sync(LogSync::fails);
  ASSERT_TRUE(wait_until([&] { return !cluster_.is_running(leader); })) << "it ends itself";
  EXPECT_THAT(cluster_.log(leader), HasSubstr("write and sync"));
  workload.wait_for_more(20);
  [[maybe_unused]] const int pages = faults(leader).lose_power(cluster_.data_folder(leader));
  faults(leader).set_log_sync(LogSync::works);
  cluster_.start(leader);
  cluster_.wait_for_leader();
  workload.wait_for_more(5);
  workload.finish();
  EXPECT_THAT(workload.errors(), IsEmpty());
  for (const int node : cluster_.ids()) {
    EXPECT_EQ(inbox_of(cluster_, {node}, workload.recipient_token()), workload.acknowledged())
        << "node " << node;
  }
}

// The leader's log sync stalls, so the leader sends an entry to the followers but does not store it. The two
// followers are a majority, so the entry is committed. The leader must still not apply the entry, because the
// entry is not synced to the leader's own log (rule 3). After a power failure, the old leader restarts
// without the entry and receives it from the others.
TEST_F(DiskFaultSuite, J03_LeaderAppliesOnlyEntriesItHasStored) {
  const int leader = cluster_.wait_for_leader();
  sign_up_ann();
  cluster_.wait_until_applied(cluster_.ids(), send_text(*client_for({leader}), "ann", "before"));
  faults(leader).set_log_sync(LogSync::stalls);
  const std::uint64_t position = send_text(*client_for(cluster_.all_but(leader)), "ann", "by the others");
  ASSERT_NE(position, 0U);
  cluster_.wait_until_applied(cluster_.all_but(leader), position);
  EXPECT_TRUE(wait_until([&] { return faults(leader).is_stalled(); }));
  EXPECT_EQ(stale_inbox(leader), std::vector<std::string>{"before"});
  cluster_.stop(leader, SIGKILL);
  {
    SQLite::Database state((cluster_.data_folder(leader) / "state.db").string(), SQLite::OPEN_READWRITE);
    EXPECT_LT(state.execAndGet("SELECT applied FROM state").getInt64(), static_cast<std::int64_t>(position));
  }
  EXPECT_GT(faults(leader).lose_power(cluster_.data_folder(leader)), 0);
  faults(leader).set_log_sync(LogSync::works);
  cluster_.start(leader);
  cluster_.wait_for_leader();
  for (const int node : cluster_.ids()) {
    EXPECT_EQ(bodies(inbox_of(cluster_, {node}, ann_)), (std::vector<std::string>{"before", "by the others"}))
        << "node " << node;
  }
}

// Makes a stale read and returns the age that the response reports.
std::uint32_t stale_age_ms(client::Client& node_client) {
  v1::ListMessagesRequest list;
  list.set_stale(true);
  list.set_newest_first(true);
  const auto stale = node_client.list_messages(list);
  EXPECT_TRUE(stale.has_value()) << stale.error().message;
  EXPECT_GT(stale.value_or(v1::ListMessagesResponse()).messages_size(), 0);
  EXPECT_TRUE(!stale || stale->as_of().has_age_ms());
  return stale.value_or(v1::ListMessagesResponse()).as_of().age_ms();
}

// Checks that a node which cannot write its state still answers stale reads, with their age, and forwards
// writes, logins and linearizable reads to the leader. Returns false if the node managed to write its state
// meanwhile, in which case the checks prove nothing.
bool serves_while_full(const Cluster& cluster, int full, const SendWorkload& workload) {
  const auto node_client = cluster.client({full});
  node_client->set_token(workload.recipient_token());
  // Wait until the node's own state is clearly older than the result of any linearizable read, even on a busy
  // machine. The age of a response then shows whether it came from that state.
  EXPECT_TRUE(wait_until([&] { return stale_age_ms(*node_client) > 5'000; })) << "a stale answer gets older";
  const std::uint32_t age_ms = stale_age_ms(*node_client);
  // The node still forwards writes to the leader.
  EXPECT_NE(send_text(*node_client, "ann", "through the full node"), 0U);
  // A linearizable read through the node sees every acknowledged message, and is newer than the node's own
  // state.
  const std::uint64_t acknowledged = workload.count();
  EXPECT_GE(inbox_of(*node_client).size(), acknowledged);
  const auto page = node_client->list_messages(v1::ListMessagesRequest());
  EXPECT_TRUE(page.has_value()) << page.error().message;
  EXPECT_LT(page.value_or(v1::ListMessagesResponse()).as_of().age_ms(), age_ms);
  // Logging in works, and so does the new session, although the node's own state does not contain it.
  v1::LogInRequest log_in;
  log_in.set_name("bob");
  log_in.set_password("correct horse");
  const auto outcome = cluster.client({full})->log_in(log_in);
  const auto* const session = std::get_if<client::Done<v1::LogInResponse>>(&outcome);
  EXPECT_NE(session, nullptr);
  const auto new_session_client = cluster.client({full});
  new_session_client->set_token(session == nullptr ? "" : session->response.token());
  EXPECT_NE(send_text(*new_session_client, "ann", "by a session that the full node does not know"), 0U);
  EXPECT_GE(inbox_of(*new_session_client).size(), acknowledged);
  return stale_age_ms(*node_client) > age_ms;
}

// The disk of the leader's state.db fills up, but the disk of its log does not. Another node must take over,
// no message may be lost, and the full node must catch up once it has free space again.
TEST(SmallDiskSuite, J19_LeaderWithFullStateDiskHandsOverAndKeepsServing) {
  Cluster cluster({.nodes = 3, .start_now = false});
  std::vector<std::unique_ptr<SmallDisk>> disks;
  for (const int node : cluster.ids()) {
    disks.push_back(std::make_unique<SmallDisk>(cluster.data_folder(node)));
  }
  cluster.start_all();
  const int full = cluster.wait_for_leader();
  SendWorkload workload(cluster, "ann", "bob");
  workload.wait_for_more(50);
  SmallDisk& disk = *disks[static_cast<std::size_t>(full - 1)];
  disk.fill();
  ASSERT_TRUE(wait_until([&] { return cluster.log(full).contains("cannot apply"); })) << cluster.log(full);
  EXPECT_TRUE(wait_until([&] { return cluster.wait_for_leader() != full; })) << "another one leads";
  workload.wait_for_more(50);
  EXPECT_TRUE(cluster.is_running(full));
  // A node that cannot write its state closes the state and later reopens it. SQLite can then overwrite space
  // that its WAL already occupies, so one more write may succeed on the full disk. Repeat until the state
  // stays unwritable throughout the checks.
  bool is_verified = false;
  for (int times = 1; times <= 10 && !is_verified && !HasFailure(); ++times) {
    disk.fill();
    is_verified = serves_while_full(cluster, full, workload);
  }
  EXPECT_TRUE(is_verified) << "the disk was full throughout";

  disk.remove_filler();
  workload.wait_for_more(20);
  workload.finish();
  EXPECT_THAT(workload.errors(), IsEmpty());
  fmt::print("the leader's state is full: longest gap {} ms\n", workload.longest_gap().count());
  EXPECT_LT(workload.longest_gap(),
            std::chrono::seconds(30));  // Generous, because other tests run concurrently.
  cluster.wait_until_applied(cluster.ids(), workload.acknowledged().back().id);
  for (const int node : cluster.ids()) {
    EXPECT_EQ(inbox_of(cluster, {node}, workload.recipient_token()), workload.acknowledged())
        << "node " << node;
  }
  EXPECT_THAT(cluster.log(full), Not(HasSubstr("stopped by a broken invariant")));
}

// Three nodes, each with its log and its state on the same small disk.
class FullDiskSuite : public ::testing::Test {
 protected:
  FullDiskSuite() {
    for (const int node : cluster_.ids()) {
      disks_.push_back(std::make_unique<SmallDisk>(cluster_.data_folder(node), LogDisk::shared));
    }
    cluster_.start_all();
    leader_ = cluster_.wait_for_leader();
  }
  [[nodiscard]] SmallDisk& disk(int node) { return *disks_[static_cast<std::size_t>(node - 1)]; }

  Cluster cluster_{{.nodes = 3, .start_now = false}};
  std::vector<std::unique_ptr<SmallDisk>> disks_;
  int leader_ = 0;
};

// The leader's disk fills up completely. The node must keep running, hand over leadership, and pause its log
// writes until the disk has free space again.
TEST_F(FullDiskSuite, F01_NodeWithFullDiskWaitsForFreeSpaceAndCatchesUp) {
  constexpr int kLargeMessages = 600;  // More large messages than fit into the log's preallocated space.
  const int full = leader_;
  SendWorkload workload(cluster_, "ann", "bob");
  workload.wait_for_more(20);
  disk(full).fill();
  ASSERT_TRUE(wait_until([&] { return cluster_.wait_for_leader() != full; })) << "another one leads";
  workload.wait_for_more(20);
  const auto client = cluster_.client(cluster_.all_but(full));
  client->set_token(workload.sender_token());
  for (int i = 0; i < kLargeMessages; ++i) {
    ASSERT_NE(send_text(*client, "ann", kLargeBody), 0U);
  }
  EXPECT_TRUE(wait_until([&] { return cluster_.log(full).contains("log writes are paused"); }));
  EXPECT_THAT(cluster_.log(full), HasSubstr("disk is full"));
  EXPECT_TRUE(cluster_.is_running(full));

  disk(full).remove_filler();
  workload.wait_for_more(20);
  workload.finish();
  EXPECT_THAT(workload.errors(), IsEmpty());
  cluster_.wait_until_applied(cluster_.ids(), workload.acknowledged().back().id);
  for (const int node : cluster_.ids()) {
    EXPECT_EQ(inbox_of(cluster_, {node}, workload.recipient_token()), workload.acknowledged())
        << "node " << node;
  }
}

TEST_F(FullDiskSuite, F12_NodeOnReadOnlyDiskLogsReasonAndExits) {
  SendWorkload workload(cluster_, "ann", "bob");
  workload.wait_for_more(20);
  cluster_.stop(leader_, SIGTERM);
  disk(leader_).set_read_only(true);
  cluster_.start(leader_);
  ASSERT_TRUE(wait_until([&] { return !cluster_.is_running(leader_); }));
  EXPECT_THAT(cluster_.log(leader_),
              HasSubstr(cluster_.data_folder(leader_).string() + ": its file system is read-only"));
  workload.wait_for_more(20);
  disk(leader_).set_read_only(false);
  cluster_.start(leader_);
  workload.finish();
  EXPECT_THAT(workload.errors(), IsEmpty());
  cluster_.wait_until_applied(cluster_.ids(), workload.acknowledged().back().id);
}

TEST_F(FullDiskSuite, F01_WritesAreRefusedWhileAllDisksAreFullAndThenResume) {
  constexpr std::uint64_t kLeft_bytes = 6UL * 1024 * 1024;
  SendWorkload workload(cluster_, "ann", "bob");
  workload.wait_for_more(20);
  workload.finish();
  for (const int node : cluster_.ids()) {
    disk(node).fill(kLeft_bytes);
  }
  // Wait until some node reports all disks as full. Only a leader reports on the other nodes' disks, and a
  // new leader must first collect their space levels. That takes a while here: a leader with a full disk
  // hands over to a node that still seems to have space, so the leader keeps changing until every node has
  // checked its disk.
  const auto sees_all_disks_full = [&](int node) {
    const auto status = cluster_.status(node);
    return status && std::ranges::all_of(status->nodes(), &v1::Node::disk_full);
  };
  ASSERT_TRUE(wait_until([&] { return std::ranges::any_of(cluster_.ids(), sees_all_disks_full); }));
  for (const int node : cluster_.ids()) {
    ASSERT_TRUE(wait_until([&] {
      const auto status = cluster_.status(node);
      return status && status->disks_full() && !status->writable();
    })) << "node "
        << node;
    const auto client = cluster_.client({node});
    client->set_token(workload.sender_token());
    v1::SendMessageRequest message;
    message.set_recipient("bob");
    message.set_body("too much");
    const auto outcome = client->send_message(message);
    const auto* const refused = std::get_if<client::Refused>(&outcome);
    ASSERT_NE(refused, nullptr) << "node " << node;
    EXPECT_EQ(refused->error.reason, "DISK_FULL");
    EXPECT_THAT(refused->error.message, HasSubstr("are full"));
    EXPECT_EQ(inbox_of(cluster_, {node}, workload.recipient_token()), workload.acknowledged())
        << "node " << node;
  }

  for (const int node : cluster_.ids()) {
    disk(node).remove_filler();
  }
  const auto client = cluster_.client();
  client->set_token(workload.sender_token());
  ASSERT_TRUE(wait_until([&] { return send_text(*client, "bob", "there is space") != 0; }));
  auto expected = bodies(workload.acknowledged());
  expected.emplace_back("there is space");
  for (const int node : cluster_.ids()) {
    EXPECT_EQ(bodies(inbox_of(cluster_, {node}, workload.recipient_token())), expected) << "node " << node;
    EXPECT_TRUE(cluster_.is_running(node));
  }
}

}  // namespace
}  // namespace parley::testing
