// Tests admin operations that must wait, because an earlier membership change is not committed yet.
#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <utility>
#include <variant>

#include "tests/node/membership/membership_manager_fixture.h"

namespace parley::node::testing {
namespace {

class WaitingOperationTest : public MembershipManagerFixture {
 protected:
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
};

TEST_F(WaitingOperationTest, AddSucceedsIfTheNodesOwnRequestIsStillUncommitted) {
  request_to_join(4);
  ASSERT_TRUE(log_.core().status().change_under_way);
  submit(AddNode{.id = base::NodeId(4), .peer_address = "127.0.0.1:1"});
  run_for_one_second();
  EXPECT_TRUE(last_outcome_ && std::holds_alternative<MembersChanged>(*last_outcome_));
}

TEST_F(WaitingOperationTest, OperationThatTimesOutReportsWhatItWasWaitingFor) {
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

}  // namespace
}  // namespace parley::node::testing
