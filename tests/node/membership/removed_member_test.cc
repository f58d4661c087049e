// Tests that a removed node cannot rejoin (docs/protocol.md, rule 12), even if another member was offline
// during the removal and the leader has restarted since. Node 1 is the only voter. Nodes 2 and 3 are
// learners, and both are offline.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "node/membership/membership_manager.h"
#include "raft/membership.h"
#include "tests/raft/testing.h"

namespace parley::node::testing {
namespace {

class RemovedMemberTest : public ::testing::Test, private RaftPorts {
 protected:
  RemovedMemberTest() {
    log_.bootstrap({.configuration = {.voters = raft::testing::members({1})},
                    .cluster_id = {},
                    .state_seed = std::string(32, 's')});
    restart_manager();
    EXPECT_TRUE(is_added_on_request(2));
    EXPECT_TRUE(is_added_on_request(3));
    restart_manager();
  }

  // Replaces the manager with one that has received no Hellos, and that knows only what the log contains.
  void restart_manager() {
    manager_ = std::make_unique<MembershipManager>(
        log_, [](base::NodeId, const PeerMessage&) { return true; }, 0, raft::MembershipPolicyLimits{});
    run_for_one_second();
  }

  // Submits the operation and commits the entry that it appends, if any, without a tick of the manager.
  void submit(AdminOperation operation) {
    submit_without_commit(std::move(operation));
    persist_log();
  }

  void submit_without_commit(AdminOperation operation) {
    manager_->submit({.operation = std::move(operation),
                      .deadline = now_ + std::chrono::seconds(1),
                      .done = [this](const AdminOutcome& outcome) { last_outcome_ = outcome; }},
                     now_);
  }

  // Submits the operation, and lets its deadline pass while nothing is committed. Returns the reason with
  // which the operation is refused.
  std::optional<AdminRefusal> refusal_after_timeout(AdminOperation operation) {
    last_outcome_.reset();
    submit_without_commit(std::move(operation));
    EXPECT_FALSE(last_outcome_) << "the operation must wait";
    now_ += std::chrono::seconds(1);
    manager_->tick(now_);
    const auto* refused = last_outcome_ ? std::get_if<AdminRefused>(&*last_outcome_) : nullptr;
    return refused == nullptr ? std::nullopt : std::optional(refused->reason);
  }

  void remove(std::uint32_t id) {
    submit(RemoveNode{.id = base::NodeId(id)});
    run_for_one_second();
    ASSERT_FALSE(raft::is_member(log_.core().configuration(), raft::testing::member(id)));
  }

  // Delivers a forwarded request to join, and lets the manager handle it. Commits nothing.
  void request_to_join(std::uint32_t id) {
    manager_->on_hello({.self = raft::testing::member(id), .peer_protocol = kPeerProtocol}, false,
                       HelloSource::forwarded, now_);
    manager_->tick(now_);
  }

  // Delivers a forwarded request to join, and returns whether the node is a member afterwards.
  bool is_added_on_request(std::uint32_t id) {
    request_to_join(id);
    run_for_one_second();
    return raft::is_member(log_.core().configuration(), raft::testing::member(id));
  }

  void run_for_one_second() {
    for (const SteadyTime end = now_ + std::chrono::seconds(1); now_ < end; now_ += kTick) {
      persist_log();
      log_.tick();
      manager_->tick(now_);
    }
  }

  static constexpr std::chrono::milliseconds kTick{20};
  RaftLog log_{raft::Core({.self = raft::testing::member(1), .seed = 1}, {}, {}), kTick, *this};
  std::unique_ptr<MembershipManager> manager_;
  std::optional<AdminOutcome> last_outcome_;
  SteadyTime now_{std::chrono::hours(1)};

 private:
  void send(raft::Message /*message*/) override {}
  bool fetch(raft::FetchRequest& /*request*/) override { return true; }
  bool store(raft::StorageBatch& batch) override {
    last_batch_ = batch.number;
    return true;
  }

  void persist_log() {
    static_cast<void>(log_.take_output(now_));
    log_.on_persisted(last_batch_);
  }

  std::uint64_t last_batch_ = 0;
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

TEST_F(RemovedMemberTest, AddSucceedsIfTheNodesOwnRequestIsStillUncommitted) {
  request_to_join(4);
  ASSERT_TRUE(log_.core().status().change_under_way);
  submit(AddNode{.id = base::NodeId(4), .peer_address = "127.0.0.1:1"});
  run_for_one_second();
  EXPECT_TRUE(last_outcome_ && std::holds_alternative<MembersChanged>(*last_outcome_));
}

TEST_F(RemovedMemberTest, OperationThatTimesOutReportsWhatItWasWaitingFor) {
  request_to_join(4);
  request_to_join(5);
  ASSERT_TRUE(log_.core().status().change_under_way);
  EXPECT_EQ(refusal_after_timeout(RemoveNode{.id = base::NodeId(3)}), AdminRefusal::change_in_progress);
  EXPECT_EQ(refusal_after_timeout(ReplaceNode{.id = base::NodeId(3)}), AdminRefusal::change_in_progress);
  EXPECT_EQ(refusal_after_timeout(AddNode{.id = base::NodeId(5), .peer_address = "127.0.0.1:1"}),
            AdminRefusal::change_in_progress);
  EXPECT_EQ(refusal_after_timeout(AddNode{.id = base::NodeId(6), .peer_address = "127.0.0.1:2"}),
            AdminRefusal::not_reached)
      << "node 6 has sent no Hello";
}

TEST_F(RemovedMemberTest, AddDialsTheGivenAddressAndNotThatOfTheRemovedNode) {
  remove(3);
  manager_->on_non_member(
      Hello{.self = raft::testing::member(3), .peer_address = "127.0.0.1:1", .peer_protocol = kPeerProtocol},
      now_);
  submit(AddNode{.id = base::NodeId(3), .peer_address = "127.0.0.1:2"});
  EXPECT_EQ(manager_->non_members_to_dial().at(base::NodeId(3)), "127.0.0.1:2");
}

// Unlike the entry that removes the node, the list of removed members survives the compaction of the log.
TEST_F(RemovedMemberTest, RemovalIsListedIfTheStateFormatRulesOutTheOldestRelease) {
  manager_->set_state_format(chat::StateFormat::teams);
  remove(3);
  EXPECT_EQ(log_.core().configuration().removed, raft::testing::members({3}));
}

}  // namespace
}  // namespace parley::node::testing
