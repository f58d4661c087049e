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

void expect_becomes_voter(Cluster& cluster, int node, const SendWorkload& workload) {
  wait_until_voter(cluster, node);
  workload.wait_for_more(5);
}

// Stops the workload and checks that each of `members` has every acknowledged message exactly once, in the
// same order.
void finish_and_verify(Cluster& cluster, const std::vector<int>& members, SendWorkload& workload) {
  workload.finish();
  EXPECT_THAT(workload.errors(), IsEmpty());
  ASSERT_GT(workload.acknowledged().size(), 0U);
  for (const int node : members) {
    EXPECT_EQ(inbox_of(cluster, {node}, workload.recipient_token()), workload.acknowledged())
        << "node " << node;
  }
  fmt::print("{} messages acknowledged; longest gap {} ms\n", workload.acknowledged().size(),
             workload.longest_gap().count());
}

TEST(MembersSuite, WipedVoterRejoinsAutomaticallyAndVotes) {
  Cluster cluster(3);
  const int leader = cluster.wait_for_leader();
  const int wiped = cluster.any_follower(leader);
  SendWorkload workload(cluster, "ann", "bob");
  workload.wait_for_more(10);
  wipe_and_restart(cluster, wiped);
  expect_becomes_voter(cluster, wiped, workload);
  // With the third node dead, a majority requires the wiped node's vote.
  const int third = 6 - leader - wiped;
  cluster.stop(third, SIGKILL);
  workload.wait_for_more(10);
  cluster.start(third);
  cluster.wait_for_leader();
  finish_and_verify(cluster, cluster.ids(), workload);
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
  SendWorkload workload(cluster, "ann", "bob");
  workload.wait_for_more(10);
  const std::filesystem::path copy = copy_folder(cluster, old);
  workload.wait_for_more(100);
  cluster.wait_until_applied({old}, 50);
  cluster.stop(old, SIGKILL);
  cluster.wipe(old);
  std::filesystem::copy(copy, cluster.data_folder(old), std::filesystem::copy_options::recursive);
  cluster.start(old);
  EXPECT_TRUE(wait_until([&] {
    return cluster.log(old).contains("emptying it so that this node can rejoin");
  })) << cluster.log(old);
  expect_becomes_voter(cluster, old, workload);
  finish_and_verify(cluster, cluster.ids(), workload);
}

// The copy is made before the node has joined, so the copy has an incarnation but no entries or cluster id.
TEST(MembersSuite, NodeRestoredFromCopyWithEmptyLogRejoins) {
  Cluster cluster({.nodes = 4, .initial_nodes = 3});
  cluster.wait_for_leader();
  for (const int member : {1, 2, 3}) {
    cluster.stop(member, SIGTERM);
  }
  cluster.start(4);
  ASSERT_TRUE(wait_until([&] { return cluster.log(4).contains("listening:"); })) << cluster.log(4);
  const std::filesystem::path copy = copy_folder(cluster, 4);
  for (const int member : {1, 2, 3}) {
    cluster.start(member);
  }
  wait_until_voter(cluster, 4);
  SendWorkload workload(cluster, "ann", "bob");
  workload.wait_for_more(100);
  cluster.wait_until_applied({4}, 50);
  cluster.stop(4, SIGKILL);
  cluster.wipe(4);
  std::filesystem::copy(copy, cluster.data_folder(4), std::filesystem::copy_options::recursive);
  cluster.start(4);
  ASSERT_TRUE(wait_until([&] { return cluster.log(4).contains("emptying it so that this node can rejoin"); }))
      << cluster.log(4);
  expect_becomes_voter(cluster, 4, workload);
  finish_and_verify(cluster, cluster.ids(), workload);
}

TEST(MembersSuite, NodesJoinAreReplacedAndAreRemovedUnderLoad) {
  Cluster cluster({.nodes = 5, .initial_nodes = 3});
  cluster.wait_for_leader();
  SendWorkload workload(cluster, "ann", "bob");
  workload.wait_for_more(10);
  for (const int joining : {4, 5}) {
    cluster.start(joining);
  }
  for (const int joining : {4, 5}) {
    expect_becomes_voter(cluster, joining, workload);
  }
  // Nodes 1 and 2 are replaced while node 4 leads, which tests a leader that joined later and is not in the
  // --cluster list. Node 3 is replaced while it is the leader itself.
  run_admin_operation(cluster, 2, {"transfer", "4"}, "node 4 is now the leader");
  for (const int old : {1, 2, 3}) {
    SCOPED_TRACE(fmt::format("node {} is replaced", old));
    if (old == 3) {
      run_admin_operation(cluster, 5, {"transfer", "3"}, "node 3 is now the leader");
    }
    wipe_and_restart(cluster, old);
    expect_becomes_voter(cluster, old, workload);
  }
  run_admin_operation(cluster, 1, {"remove", "3"}, "removed node 3; 4 voters remain");
  const std::vector<int> remaining = cluster.all_but(3);
  EXPECT_TRUE(wait_until([&] {
    return std::ranges::all_of(remaining, [&](int node) {
      return healthy_voters(cluster, node) == std::set<int>(remaining.begin(), remaining.end());
    });
  }));
  EXPECT_TRUE(wait_until([&] { return !cluster.is_running(3); })) << "it does not end by itself";
  workload.wait_for_more(10);
  finish_and_verify(cluster, remaining, workload);
}

// Rule 13: a row of one node's state is changed on disk. `parley cluster verify` must reveal the change by
// comparing the nodes' state hashes.
TEST(MembersSuite, DivergedNodeIsReportedAndReplacesItsState) {
  Cluster cluster(3);
  const int changed = cluster.any_follower(cluster.wait_for_leader());
  SendWorkload workload(cluster, "ann", "bob");
  workload.wait_for_more(10);
  cluster.stop(changed, SIGTERM);
  {
    SQLite::Database state((cluster.data_folder(changed) / "state.db").string(), SQLite::OPEN_READWRITE);
    ASSERT_EQ(state.exec("UPDATE message SET body = 'x' WHERE id = (SELECT min(id) FROM message)"), 1);
  }
  cluster.start(changed);
  cluster.wait_for_leader();
  const CliRunner cli(cluster.servers());
  CliResult result;
  const auto verify = [&] {
    result = cli.run({"cluster", "verify", "--data", cluster.data_folder(1).string()});
    return result.exit_code;
  };
  ASSERT_TRUE(wait_until([&] { return verify() == 1; }, std::chrono::minutes(1))) << result.out << result.err;
  const auto line = fmt::format("\n   {}[^\n]*DIFFERENT: the node will copy the majority's state", changed);
  EXPECT_THAT(result.out, ::testing::ContainsRegex(line));
  const auto all_states_match = [&] {
    return verify() == 0 && !result.out.contains("no response") && !result.out.contains("not known yet");
  };
  EXPECT_TRUE(wait_until(all_states_match, std::chrono::minutes(1)))
      << result.out << result.err << cluster.log(changed);
  EXPECT_TRUE(std::filesystem::exists(cluster.data_folder(changed) / "state.db.given-up"));
  finish_and_verify(cluster, cluster.ids(), workload);
}

// Two of three machines are lost permanently, and the survivor is recovered with --recover-alone.
TEST(MembersSuite, SingleSurvivorRecoversClusterAfterMajorityLoss) {
  Cluster cluster(3);
  cluster.wait_for_leader();
  SendWorkload workload(cluster, "ann", "bob");
  workload.wait_for_more(50);
  workload.finish();
  const std::string old_id = cluster.status(1).value_or(v1::GetStatusResponse()).cluster_id();
  ASSERT_FALSE(workload.acknowledged().empty());
  cluster.wait_until_applied({3}, workload.acknowledged().back().id);
  cluster.stop({1, 2, 3}, SIGKILL);
  cluster.wipe(1);
  cluster.wipe(2);
  const std::filesystem::path output = cluster.folder() / "recovery";
  const std::vector<std::string> command = {program("parleyd").string(),     "--id",           "3", "--data",
                                            cluster.data_folder(3).string(), "--recover-alone"};
  Process recovery(command, output);
  ASSERT_TRUE(recovery.wait_for_exit(std::chrono::minutes(1)));
  EXPECT_EQ(recovery.wait_status(), 0) << read_file_or_empty(output);
  EXPECT_THAT(read_file_or_empty(output), HasSubstr("Node 3 belonged to the cluster of nodes 1, 2, 3."));
  EXPECT_THAT(read_file_or_empty(output), HasSubstr("Node 3 is now a single-node cluster"));
  cluster.start(3);
  EXPECT_EQ(cluster.wait_for_leader_among({3}), 3);
  EXPECT_EQ(inbox_of(cluster, {3}, workload.recipient_token()), workload.acknowledged());
  EXPECT_NE(cluster.status(3).value_or(v1::GetStatusResponse()).cluster_id(), old_id);
  EXPECT_GT(cluster.status(3).value_or(v1::GetStatusResponse()).applied_index(), 1ULL << 32U)
      << "the new cluster must not reuse the positions of the old one";
  // The other two nodes join the recovered cluster with empty disks and their unchanged command lines.
  cluster.start(1);
  cluster.start(2);
  SendWorkload later_workload(cluster, "carl", "dora");
  expect_becomes_voter(cluster, 1, later_workload);
  expect_becomes_voter(cluster, 2, later_workload);
  finish_and_verify(cluster, cluster.ids(), later_workload);
  EXPECT_EQ(inbox_of(cluster, {1}, workload.recipient_token()), workload.acknowledged());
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
  const std::string original_address = peer_address_of(cluster, 3);
  const Process another(on_free_ports({program("parleyd").string(), "--id", "3", "--data",
                                       (cluster.folder() / "another").string(), "--join",
                                       to_string(cluster.listen_addresses(1)[1])}),
                        cluster.folder() / "another.log");
  EXPECT_TRUE(wait_until([&] { return cluster.log(1).contains("already has a node 3"); })) << cluster.log(1);
  SendWorkload workload(cluster, "ann", "bob");
  workload.wait_for_more(100);
  EXPECT_EQ(peer_address_of(cluster, 3), original_address);
  EXPECT_TRUE(healthy_voters(cluster, 3).contains(3));
  finish_and_verify(cluster, cluster.ids(), workload);
}

// If a machine is cloned and both copies run, admitting both would let one member vote twice.
TEST(MembersSuite, CloneOfRunningNodeIsRefused) {
  Cluster cluster(3);
  const int original = cluster.any_follower(cluster.wait_for_leader());
  SendWorkload workload(cluster, "ann", "bob");
  workload.wait_for_more(10);
  const std::filesystem::path copy = copy_folder(cluster, original);
  expect_becomes_voter(cluster, original, workload);
  const std::string original_address = peer_address_of(cluster, static_cast<std::uint32_t>(original));
  const std::filesystem::path log = cluster.folder() / "copy.log";
  const Process clone(on_free_ports({program("parleyd").string(), "--id", std::to_string(original), "--data",
                                     copy.string(), "--cluster", cluster.cluster_list(cluster.ids())}),
                      log);
  EXPECT_TRUE(wait_until([&] { return read_file_or_empty(log).contains("if one of them is a copy"); }))
      << read_file_or_empty(log);
  workload.wait_for_more(100);
  EXPECT_EQ(peer_address_of(cluster, static_cast<std::uint32_t>(original)), original_address);
  expect_becomes_voter(cluster, original, workload);
  finish_and_verify(cluster, cluster.ids(), workload);
}

}  // namespace
}  // namespace parley::testing
