// Tests when a node rewrites its machine's membership record.
#include "parleyd/membership_recorder.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <filesystem>

#include "tests/support/test_folder.h"

namespace parley::parleyd {
namespace {

// Returns the status of node 1 in a cluster of the nodes 1 to `size`, before it has caught up with its
// leader.
node::NodeStatus status_with_members(std::uint32_t size) {
  node::NodeStatus status{.self = base::NodeId(1), .leader = base::NodeId(2)};
  for (std::uint32_t id = 1; id <= size; ++id) {
    status.nodes.push_back(
        {.id = base::NodeId(id), .peer_address = "127.0.0.1:" + std::to_string(7700 + id)});
  }
  return status;
}

// While a wiped node replays the log, it can see an old member list that contains only itself. Suppose that
// the node wrote this list to its membership record, and then lost its data again. The node could then
// bootstrap a new cluster, and so start a second chat.
TEST(MembershipRecorder, IgnoresFormerMemberListsWhileAWipedNodeReplaysTheLog) {
  const test::TestFolder folder;
  Options options;
  options.tls_folder = folder.path();
  options.data_folder = folder.path() + "/data";
  const auto recorded_members = [&folder] {
    return base::read_membership_record(base::membership_record_path(folder.path())).value().size();
  };
  node::NodeStatus caught_up = status_with_members(3);
  caught_up.as_of.age_ms = 0;
  MembershipRecorder(options).update(caught_up);
  ASSERT_EQ(recorded_members(), 3U);

  MembershipRecorder after_wipe(options);
  after_wipe.update(status_with_members(1));
  EXPECT_EQ(recorded_members(), 3U);

  caught_up.nodes.pop_back();
  after_wipe.update(caught_up);
  EXPECT_EQ(recorded_members(), 2U);
}

TEST(MembershipRecorder, RetriesAFailedWrite) {
  const test::TestFolder folder;
  Options options;
  options.tls_folder = folder.path();
  options.data_folder = folder.path() + "/data";
  const std::string path = base::membership_record_path(folder.path());
  node::NodeStatus status = status_with_members(3);
  status.as_of.age_ms = 0;
  MembershipRecorder recorder(options);
  const std::chrono::steady_clock::time_point start;

  std::filesystem::create_directory(path);  // A folder in the record's place makes the write fail.
  recorder.update(status, start);
  std::filesystem::remove(path);
  recorder.update(status, start + std::chrono::seconds(1));
  EXPECT_FALSE(std::filesystem::exists(path));
  recorder.update(status, start + std::chrono::seconds(10));
  EXPECT_TRUE(base::read_membership_record(path).has_value());
}

}  // namespace
}  // namespace parley::parleyd
