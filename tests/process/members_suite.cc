// Tests membership changes while clients send messages: nodes lose their disks, join, are replaced or
// removed, and take over leadership. Also tests restored and cloned data folders, diverged state, and
// recovery from a single survivor.
#include <SQLiteCpp/Database.h>
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "tests/cli/cli_runner.h"
#include "tests/process/support/cluster.h"
#include "tests/process/support/membership_helpers.h"
#include "tests/process/support/process.h"
#include "tests/process/support/send_workload.h"
#include "tests/support/read_file_or_empty.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;

void expect_to_vote(Cluster& cluster, int node, const Talk& talk) {
  wait_until_it_votes(cluster, node);
  talk.wait_for_more(5);
}

// Stops the workload and checks that each of `members` has every acknowledged message exactly once, in the
// same order.
void check(Cluster& cluster, const std::vector<int>& members, Talk& talk) {
  talk.finish();
  EXPECT_THAT(talk.complaints(), IsEmpty());
  ASSERT_GT(talk.acknowledged().size(), 0U);
  for (const int node : members) {
    EXPECT_EQ(inbox_of(cluster, {node}, talk.recipient_token()), talk.acknowledged()) << "node " << node;
  }
  fmt::print("{} messages acknowledged; longest gap {} ms\n", talk.acknowledged().size(),
             talk.longest_gap().count());
}

TEST(MembersSuite, WipedVoterRejoinsAutomaticallyAndVotes) {
  Cluster cluster(3);
  const int leader = cluster.wait_for_leader();
  const int wiped = cluster.any_follower(leader);
  Talk talk(cluster, "ann", "bob");
  talk.wait_for_more(10);
  lose_disk(cluster, wiped);
  expect_to_vote(cluster, wiped, talk);
  // With the third node dead, a majority requires the wiped node's vote.
  const int third = 6 - leader - wiped;
  cluster.stop(third, SIGKILL);
  talk.wait_for_more(10);
  cluster.start(third);
  cluster.wait_for_leader();
  check(cluster, cluster.ids(), talk);
}

// Stops the node, copies its data folder, and restarts the node. Returns the path of the copy.
std::filesystem::path copy_folder(Cluster& cluster, int node) {
  std::filesystem::path copy = cluster.folder() / "copy";
  cluster.stop(node, SIGTERM);
  std::filesystem::copy(cluster.data_folder(node), copy, std::filesystem::copy_options::recursive);
  cluster.start(node);
  return copy;
}

// An operator restores an old copy of a data folder, as after a disk failure. The node must not vote with
// that copy, because it could elect a leader that lacks entries which the node had acknowledged.
TEST(MembersSuite, NodeRestoredFromOldCopyRejoinsAsNewIncarnation) {
  Cluster cluster(3);
  const int old = cluster.any_follower(cluster.wait_for_leader());
  Talk talk(cluster, "ann", "bob");
  talk.wait_for_more(10);
  const std::filesystem::path copy = copy_folder(cluster, old);
  talk.wait_for_more(100);
  cluster.wait_until_applied({old}, 50);
  cluster.stop(old, SIGKILL);
  cluster.wipe(old);
  std::filesystem::copy(copy, cluster.data_folder(old), std::filesystem::copy_options::recursive);
  cluster.start(old);
  EXPECT_TRUE(wait_until([&] { return cluster.log(old).contains("it is emptied, and made anew"); }))
      << cluster.log(old);
  expect_to_vote(cluster, old, talk);
  check(cluster, cluster.ids(), talk);
}

TEST(MembersSuite, NodesJoinAreReplacedAndAreRemovedUnderLoad) {
  Cluster cluster({.nodes = 5, .founders = 3});
  cluster.wait_for_leader();
  Talk talk(cluster, "ann", "bob");
  talk.wait_for_more(10);
  for (const int joining : {4, 5}) {
    cluster.start(joining);
  }
  for (const int joining : {4, 5}) {
    expect_to_vote(cluster, joining, talk);
  }
  // Replace nodes 1 and 2 under a leader that is not in the --cluster list, and node 3 while it is the
  // leader.
  order(cluster, 2, {"transfer", "4"}, "node 4 leads now");
  for (const int old : {1, 2, 3}) {
    SCOPED_TRACE(fmt::format("node {} is replaced", old));
    if (old == 3) {
      order(cluster, 5, {"transfer", "3"}, "node 3 leads now");
    }
    lose_disk(cluster, old);
    expect_to_vote(cluster, old, talk);
  }
  order(cluster, 1, {"remove", "3"}, "node 3 is removed; 4 nodes that vote are left");
  const std::vector<int> left = cluster.all_but(3);
  EXPECT_TRUE(wait_until([&] {
    return std::ranges::all_of(left, [&](int node) {
      return voters_seen_by(cluster, node) == std::set<int>(left.begin(), left.end());
    });
  }));
  EXPECT_TRUE(wait_until([&] { return !cluster.is_running(3); })) << "it does not end by itself";
  talk.wait_for_more(10);
  check(cluster, left, talk);
}

// Rule 13: a row of one node's state is changed on disk. The node cannot detect this alone, but only by
// comparing state hashes with its peers.
TEST(MembersSuite, DivergedNodeIsReportedAndReplacesItsState) {
  Cluster cluster(3);
  const int changed = cluster.any_follower(cluster.wait_for_leader());
  Talk talk(cluster, "ann", "bob");
  talk.wait_for_more(10);
  cluster.stop(changed, SIGTERM);
  {
    SQLite::Database state((cluster.data_folder(changed) / "state.db").string(), SQLite::OPEN_READWRITE);
    ASSERT_EQ(state.exec("UPDATE message SET body = 'x' WHERE id = (SELECT min(id) FROM message)"), 1);
  }
  cluster.start(changed);
  cluster.wait_for_leader();
  const CliRunner cli(cluster.servers());
  CliResult said;
  const auto verify = [&] {
    said = cli.run({"cluster", "verify", "--data", cluster.data_folder(1).string()});
    return said.exit_code;
  };
  ASSERT_TRUE(wait_until([&] { return verify() == 1; }, std::chrono::minutes(1))) << said.out << said.err;
  const auto line = fmt::format("\n   {}", changed);
  EXPECT_THAT(said.out.substr(said.out.find(line)), HasSubstr("DIFFERENT: it takes those of the others"));
  const auto are_all_the_same = [&] {
    return verify() == 0 && !said.out.contains("no answer") && !said.out.contains("not known yet");
  };
  EXPECT_TRUE(wait_until(are_all_the_same, std::chrono::minutes(1)))
      << said.out << said.err << cluster.log(changed);
  EXPECT_TRUE(std::filesystem::exists(cluster.data_folder(changed) / "state.db.given-up"));
  check(cluster, cluster.ids(), talk);
}

// Two of three machines are lost permanently, and the survivor is recovered with --recover-alone.
TEST(MembersSuite, SingleSurvivorRecoversClusterAfterMajorityLoss) {
  Cluster cluster(3);
  cluster.wait_for_leader();
  Talk talk(cluster, "ann", "bob");
  talk.wait_for_more(50);
  talk.finish();
  const std::string old_id = cluster.status(1).value_or(v1::GetStatusResponse()).cluster_id();
  cluster.wait_until_applied({3}, 50);
  cluster.stop({1, 2, 3}, SIGKILL);
  cluster.wipe(1);
  cluster.wipe(2);
  const std::filesystem::path output = cluster.folder() / "recovery";
  const std::vector<std::string> command = {program("parleyd").string(),     "--id",           "3", "--data",
                                            cluster.data_folder(3).string(), "--recover-alone"};
  Process recovery(command, output);
  ASSERT_TRUE(recovery.wait_for_end(std::chrono::minutes(1)));
  EXPECT_EQ(recovery.status(), 0) << text_of(output);
  EXPECT_THAT(text_of(output), HasSubstr("Node 3 was one of the cluster of nodes 1, 2, 3."));
  EXPECT_THAT(text_of(output), HasSubstr("Node 3 is a cluster of its own now"));
  cluster.start(3);
  EXPECT_EQ(cluster.wait_for_leader_among({3}), 3);
  EXPECT_EQ(inbox_of(cluster, {3}, talk.recipient_token()), talk.acknowledged());
  EXPECT_NE(cluster.status(3).value_or(v1::GetStatusResponse()).cluster_id(), old_id);
  // The other two nodes join the recovered cluster with empty disks and their unchanged command lines.
  cluster.start(1);
  cluster.start(2);
  Talk more(cluster, "carl", "dora");
  expect_to_vote(cluster, 1, more);
  expect_to_vote(cluster, 2, more);
  check(cluster, cluster.ids(), more);
  EXPECT_EQ(inbox_of(cluster, {1}, talk.recipient_token()), talk.acknowledged());
}

// Appends flags to `command` that put all of a node's listeners on free ports.
std::vector<std::string> on_free_ports(std::vector<std::string> command) {
  for (const char* flag : {"--client", "--peer", "--http"}) {
    command.insert(command.end(), {flag, fmt::format("127.0.0.1:{}", free_port())});
  }
  return command;
}

std::string peer_address_of(Cluster& cluster, std::uint32_t id) {
  for (const v1::Node& node : cluster.status(1).value_or(v1::GetStatusResponse()).nodes()) {
    if (node.id() == id) {
      return node.peer_addr();
    }
  }
  return "";
}

// A new node uses the id of a running member, because of a typo or a copied command line. The running member
// must keep its id and address.
TEST(MembersSuite, NewNodeWithIdOfRunningMemberIsRefused) {
  Cluster cluster(3);
  cluster.wait_for_leader();
  const std::string own = peer_address_of(cluster, 3);
  const Process another(
      on_free_ports({program("parleyd").string(), "--id", "3", "--data",
                     (cluster.folder() / "another").string(), "--join", to_string(cluster.listening(1)[1])}),
      cluster.folder() / "another.log");
  EXPECT_TRUE(wait_until([&] { return cluster.log(1).contains("a node 3 is a member already"); }))
      << cluster.log(1);
  Talk talk(cluster, "ann", "bob");
  talk.wait_for_more(100);
  EXPECT_EQ(peer_address_of(cluster, 3), own);
  EXPECT_TRUE(voters_seen_by(cluster, 3).contains(3));
  check(cluster, cluster.ids(), talk);
}

// If a machine is cloned and both copies run, admitting both would let one member vote twice.
TEST(MembersSuite, CloneOfRunningNodeIsRefused) {
  Cluster cluster(3);
  const int original = cluster.any_follower(cluster.wait_for_leader());
  Talk talk(cluster, "ann", "bob");
  talk.wait_for_more(10);
  const std::filesystem::path copy = copy_folder(cluster, original);
  expect_to_vote(cluster, original, talk);
  const std::string own = peer_address_of(cluster, static_cast<std::uint32_t>(original));
  const std::filesystem::path log = cluster.folder() / "copy.log";
  const Process clone(on_free_ports({program("parleyd").string(), "--id", std::to_string(original), "--data",
                                     copy.string(), "--cluster", cluster.members_list(cluster.ids())}),
                      log);
  EXPECT_TRUE(wait_until([&] { return text_of(log).contains("If one is a copy"); })) << text_of(log);
  talk.wait_for_more(100);
  EXPECT_EQ(peer_address_of(cluster, static_cast<std::uint32_t>(original)), own);
  expect_to_vote(cluster, original, talk);
  check(cluster, cluster.ids(), talk);
}

}  // namespace
}  // namespace parley::testing
