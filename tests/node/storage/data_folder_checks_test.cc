// Tests the checks that decide whether a node may start on a data folder, and their messages to the operator.
#include "node/storage/data_folder_checks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cerrno>

#include "tests/node/support/fake_log.h"

namespace parley::node::testing {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

constexpr raft::Incarnation kThisLog(11);

// Describes a data folder that belongs to node `id`, in a cluster whose voters are `members`.
FolderOwner folder_of(std::uint32_t id, const std::vector<std::uint32_t>& members) {
  FolderOwner owner{.incarnation = kThisLog, .members = {}, .was_bootstrapped_alone = members.size() == 1};
  for (const std::uint32_t member : members) {
    owner.members.voters.push_back(
        {base::NodeId(member), member == id ? kThisLog : raft::Incarnation(100 + member)});
  }
  owner.was_bootstrapped_alone = members.size() == 1;
  return owner;
}

StartupIdentity started_as(std::uint32_t id, const std::vector<std::uint32_t>& listed_ids) {
  StartupIdentity identity{.id = base::NodeId(id), .cluster_list = {}};
  for (const std::uint32_t node : listed_ids) {
    identity.cluster_list.push_back({base::NodeId(node), "host" + std::to_string(node) + ":7701"});
  }
  return identity;
}

// An operator first runs a node as a single-node cluster, and then restarts it with a `--cluster` list. If
// this were allowed, the node would remain a separate cluster. Users would register on that node, and their
// accounts would not exist in the listed cluster.
TEST(DataFolderChecks, RejectsClusterListForNodeBootstrappedAlone) {
  for (const auto& identity : {started_as(1, {1, 2, 3}), started_as(1, {1, 2}), started_as(2, {1, 2, 3})}) {
    EXPECT_THAT(check_folder_owner("data", folder_of(1, {1}), identity).value_or(""),
                AllOf(HasSubstr("data belongs to a single-node cluster (node 1)"),
                      HasSubstr("omit --cluster"), HasSubstr("--reset")));
  }
}

// The other two of three members were removed, and this node is started with its original `--cluster` list.
// It holds all of the cluster's data, so it must be allowed to start.
TEST(DataFolderChecks, AcceptsLastRemainingMemberWithOriginalList) {
  FolderOwner owner = folder_of(1, {1});
  owner.was_bootstrapped_alone = false;
  EXPECT_FALSE(check_folder_owner("data", owner, started_as(1, {1, 2, 3})));
}

TEST(DataFolderChecks, AcceptsAnyOtherClusterList) {
  EXPECT_FALSE(check_folder_owner("data", folder_of(1, {1}), started_as(1, {1})))
      << "a single node, as before";
  EXPECT_FALSE(check_folder_owner("data", folder_of(1, {1}), started_as(1, {})));
  EXPECT_FALSE(check_folder_owner("data", folder_of(1, {}), started_as(1, {1, 2, 3})))
      << "not in a cluster yet";
  FolderOwner last = folder_of(1, {1});
  last.was_bootstrapped_alone = false;
  EXPECT_FALSE(check_folder_owner("data", last, started_as(1, {1, 2, 3}))) << "the others were removed";
  for (const auto& listed_ids :
       std::vector<std::vector<std::uint32_t>>{{1, 2, 3}, {1}, {}, {1, 2}, {1, 2, 3, 4, 5}, {1, 8, 9}}) {
    EXPECT_FALSE(check_folder_owner("data", folder_of(1, {1, 2, 3}), started_as(1, listed_ids)));
  }
}

TEST(DataFolderChecks, RejectsFolderOfAnotherNodeAndNamesOwner) {
  EXPECT_THAT(check_folder_owner("data", folder_of(2, {1, 2, 3}), started_as(3, {1, 2, 3})).value_or(""),
              AllOf(HasSubstr("data belongs to node 2"), HasSubstr("as node 3")));
  EXPECT_THAT(check_folder_owner("data", folder_of(1, {1}), started_as(2, {2})).value_or(""),
              HasSubstr("belongs to node 1"));
}

TEST(DataFolderChecks, WarnsAboutListedNodesThatAreNotMembers) {
  const FolderOwner owner = folder_of(1, {1, 2, 3});
  EXPECT_THAT(check_listed_non_members(owner, started_as(1, {1, 2, 3, 4})).value_or(""),
              HasSubstr("node 4, which is not"));
  EXPECT_THAT(check_listed_non_members(owner, started_as(1, {1, 4, 5})).value_or(""),
              HasSubstr("nodes 4, 5, which are not"));
  EXPECT_FALSE(check_listed_non_members(owner, started_as(1, {1, 2})));
  EXPECT_FALSE(check_listed_non_members(folder_of(1, {}), started_as(1, {1, 2}))) << "not in a cluster yet";
}

TEST(DataFolderChecks, WarnsAboutMemberWithOnlyLoopbackAddress) {
  const FolderOwner owner = folder_of(1, {1, 2, 3});
  StartupIdentity alone = started_as(1, {1});
  alone.cluster_list.front().peer_address = "127.0.0.1:7701";
  EXPECT_THAT(check_loopback_peer_address(owner, alone).value_or(""),
              HasSubstr("start it with the cluster's --cluster list"));
  EXPECT_FALSE(check_loopback_peer_address(folder_of(1, {1}), alone));
  alone.cluster_list.front().peer_address = "192.0.2.1:7701";
  EXPECT_FALSE(check_loopback_peer_address(owner, alone));
  EXPECT_FALSE(check_loopback_peer_address(owner, started_as(1, {1, 2, 3})));
}

std::string error_message(const std::string& folder, int errno_value, const std::string& path) {
  return describe_folder_error(folder, {.operation = "open", .path = path, .errno_value = errno_value});
}

TEST(DataFolderChecks, ExplainsSystemErrors) {
  EXPECT_EQ(error_message("a/b/c", ENOENT, "a/b/c"),
            "cannot create the data folder a/b/c: a/b does not exist");
  EXPECT_EQ(error_message("/a/b/", ENOENT, "/a/b/"),
            "cannot create the data folder /a/b/: /a does not exist");
  EXPECT_THAT(error_message("data", ENOENT, "data/log/1"), HasSubstr("open data/log/1: No such file"));
  EXPECT_THAT(error_message("data", ENOENT, "data/log"),
              HasSubstr("it is a symbolic link to a folder that does not exist"));
  EXPECT_EQ(error_message("data", ENOSPC, "data"),
            "cannot create the data folder data: No space left on device");
  EXPECT_THAT(error_message("data", EACCES, "data/log"), HasSubstr("data: Permission denied (data/log)"));
  EXPECT_EQ(error_message("/data", EACCES, "/data"),
            "cannot create the data folder /data: Permission denied; choose a different folder with --data");
  EXPECT_THAT(error_message("data", EACCES, "data"), HasSubstr("/data: Permission denied"))
      << "the message contains the absolute path";
  EXPECT_THAT(error_message("data", ENOTDIR, "data/log"),
              HasSubstr("data: it or one of its parents is not a folder"));
  EXPECT_EQ(error_message("data", EWOULDBLOCK, "data/log"),
            "another process is using this data folder: data; stop that process first, or correct --data");
  EXPECT_EQ(error_message("data", EWOULDBLOCK, "data/log/lock"),
            "a process on another machine is using this data folder: data; stop that process first, or "
            "correct --data");
  EXPECT_THAT(error_message("data", ENOLCK, "data/log/lock"), HasSubstr("does not support locks"));
}

}  // namespace
}  // namespace parley::node::testing
