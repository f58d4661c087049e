// Tests that a removed node cannot rejoin (docs/protocol.md, rule 12), even if another member was offline
// during the removal and the leader has restarted since.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>

#include "raft/membership.h"
#include "tests/node/membership/membership_manager_fixture.h"
#include "tests/raft/testing.h"

namespace parley::node::testing {
namespace {

class RemovedMemberTest : public MembershipManagerFixture {
 protected:
  void remove(std::uint32_t id) {
    submit(RemoveNode{.id = base::NodeId(id)});
    run_for_one_second();
    ASSERT_FALSE(raft::is_member(log_.core().configuration(), raft::testing::member(id)));
  }
};

TEST_F(RemovedMemberTest, RestartedLeaderFindsAnUnlistedRemovalInItsLog) {
  remove(3);
  ASSERT_THAT(log_.core().configuration().removed, ::testing::IsEmpty())
      << "node 2 may run a release that cannot read the list";
  restart_manager();
  EXPECT_FALSE(is_added_on_request(3));
  EXPECT_TRUE(is_added_on_request(4));
}

TEST_F(RemovedMemberTest, RestartedLeaderRemembersAnUnlistedRemovalAfterCompactingItsLog) {
  remove(3);
  restart_manager();
  const raft::Index commit = log_.core().commit_index();
  log_.on_applied(commit);
  log_.on_compacted(
      {.index = commit, .term = log_.core().term(), .configuration = log_.core().configuration()});
  ASSERT_THAT(log_.core().configuration().removed, ::testing::IsEmpty());
  ASSERT_FALSE(log_.core().log_has_removal_of(raft::testing::member(3)));
  EXPECT_FALSE(is_added_on_request(3));
  EXPECT_TRUE(is_added_on_request(4));
}

// Until its next tick, the manager still holds the request with which the removed node once joined.
TEST_F(RemovedMemberTest, AddRightAfterTheRemovalDoesNotUseTheOldRequest) {
  ASSERT_TRUE(is_added_on_request(4));
  submit(RemoveNode{.id = base::NodeId(4)});
  ASSERT_TRUE(log_.core().log_has_removal_of(raft::testing::member(4)));
  submit(AddNode{.id = base::NodeId(4), .peer_address = "127.0.0.1:1"});
  EXPECT_FALSE(raft::is_member(log_.core().configuration(), raft::testing::member(4)));
}

TEST_F(RemovedMemberTest, AddDialsTheGivenAddressAndNotThatOfTheRemovedNode) {
  remove(3);
  manager_->on_non_member(
      Hello{.self = raft::testing::member(3), .peer_address = "127.0.0.1:1", .peer_protocol = kPeerProtocol},
      now_);
  submit(AddNode{.id = base::NodeId(3), .peer_address = "127.0.0.1:2"});
  EXPECT_EQ(manager_->non_members_to_dial().at(base::NodeId(3)), "127.0.0.1:2");
}

// A node that catches up can learn of a removal long after a new node has joined with the same id. That new
// node sends its Hello only once.
TEST_F(RemovedMemberTest, HelloOfANewNodeWithTheRemovedIdIsRemembered) {
  remove(3);
  ASSERT_FALSE(manager_->supports_current_protocol(base::NodeId(3)));
  Hello hello{.self = {base::NodeId(3), base::Incarnation(999)}, .peer_protocol = kPeerProtocol};
  hello.cluster_id.bytes.fill(7);
  manager_->on_hello(hello, true, HelloSource::direct, now_);
  EXPECT_TRUE(manager_->supports_current_protocol(base::NodeId(3)));
}

// Node 4 stands for a node whose addition was never committed.
TEST_F(RemovedMemberTest, NewLeaderDialsANonMemberWithDataUnlessItWasRemoved) {
  for (const std::uint32_t id : {2U, 3U, 4U}) {
    Hello hello{
        .self = raft::testing::member(id), .peer_address = "127.0.0.1:1", .peer_protocol = kPeerProtocol};
    hello.cluster_id.bytes.fill(7);
    manager_->on_hello(hello, true, HelloSource::direct, now_);
  }
  remove(3);
  manager_->on_became_leader(now_);
  EXPECT_THAT(manager_->non_members_to_dial(), ::testing::ElementsAre(::testing::Key(base::NodeId(4))));
}

// A configuration has a list of removed members. Unlike the entry that removes a node, this list survives the
// compaction of the log. Release 0.1.1 cannot read the list, so the leader uses the list only once all
// members are known or assumed to run a later release. In this test, the leader knows this from a state
// format that 0.1.1 does not support.
TEST_F(RemovedMemberTest, RemovalIsListedIfTheStateFormatRulesOutTheOldestRelease) {
  manager_->set_state_format(chat::StateFormat::v2_rooms);
  remove(3);
  EXPECT_EQ(log_.core().configuration().removed, raft::testing::members({3}));
}

}  // namespace
}  // namespace parley::node::testing
