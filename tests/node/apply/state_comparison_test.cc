// Tests rule 13 on running nodes. A row is changed in one node's state. The comparison of state hashes must
// identify that node, which then replaces its state with a snapshot.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <SQLiteCpp/Database.h>

#include <algorithm>
#include <filesystem>
#include <future>
#include <string>
#include <vector>

#include "tests/node/support/test_cluster.h"
#include "tests/support/wait_until.h"

namespace parley::node::testing {
namespace {

using parley::testing::wait_until;
using ::testing::ElementsAre;

class StateComparisonTest : public ::testing::Test {
 protected:
  StateComparisonTest() {
    cluster_.start_all();
    anna_ = cluster_.make_user(cluster_.wait_for_leader(), "anna");
    send("hello");
  }

  void send(const std::string& body) {
    ASSERT_TRUE(
        cluster_.write_with_retries(cluster_.wait_for_leader(), cluster_.message(anna_, anna_, body)));
  }
  // Has the leader compare the states, and returns each node's StateMatch in id order. Returns an empty list
  // if the operation was refused, for example because the leader changed.
  [[nodiscard]] std::vector<StateMatch> verify() {
    std::promise<AdminOutcome> promise;
    cluster_.node(cluster_.wait_for_leader())
        .run_admin_operation(VerifyStates{}, std::chrono::steady_clock::now() + std::chrono::seconds(30),
                             [&promise](AdminOutcome result) { promise.set_value(std::move(result)); });
    const AdminOutcome outcome = promise.get_future().get();
    std::vector<StateMatch> nodes;
    if (const auto* compared = std::get_if<StatesCompared>(&outcome)) {
      std::ranges::transform(compared->nodes, std::back_inserter(nodes), &ComparedNode::match);
    }
    return nodes;
  }
  [[nodiscard]] bool do_all_states_match() {
    const std::vector<StateMatch> nodes = verify();
    return nodes.size() == 3 &&
           std::ranges::all_of(nodes, [](StateMatch match) { return match == StateMatch::same; });
  }
  void change_a_row(std::uint32_t id) {
    cluster_.wait_until_caught_up();
    cluster_.stop(id);
    {
      SQLite::Database state(cluster_.folder(id) + "/state.db", SQLite::OPEN_READWRITE);
      EXPECT_EQ(state.exec("UPDATE message SET body = 'Hello'"), 1);
    }
    cluster_.start(id);
    wait_until_all_are_reachable();
  }
  // Waits until the leader sees all nodes as healthy, because a comparison does not wait for unreachable
  // nodes.
  void wait_until_all_are_reachable() {
    EXPECT_TRUE(wait_until([&] {
      const NodeStatus status = cluster_.node(cluster_.wait_for_leader()).status();
      return status.is_leader && status.nodes.size() == 3 &&
             std::ranges::all_of(status.nodes, [](const MemberStatus& node) { return node.healthy; });
    }));
  }
  void expect_repaired(std::uint32_t id) {
    EXPECT_TRUE(wait_until([&] { return cluster_.node(id).status().trouble.empty(); }))
        << cluster_.node(id).status().trouble;
    EXPECT_TRUE(wait_until([&] { return do_all_states_match(); }));
    EXPECT_THAT(cluster_.inbox(id, ReadMode::stale, anna_), ElementsAre("hello"));
    SQLite::Database quarantined(cluster_.folder(id) + "/state.db.given-up", SQLite::OPEN_READWRITE);
    EXPECT_EQ(quarantined.execAndGet("SELECT body FROM message").getString(), "Hello")
        << "the quarantined state is kept for inspection";
  }

  TestCluster cluster_{3};
  TestUser anna_;
};

TEST_F(StateComparisonTest, DivergedFollowerIsReportedAndReceivesSnapshot) {
  ASSERT_TRUE(wait_until([&] { return do_all_states_match(); }));
  const std::uint32_t diverged = cluster_.other_than(cluster_.wait_for_leader());
  change_a_row(diverged);
  std::vector<StateMatch> expected(3, StateMatch::same);
  expected[diverged - 1] = StateMatch::differs;
  EXPECT_EQ(verify(), expected);
  expect_repaired(diverged);
  // Installing the snapshot has compacted the node's log. The node must still be able to restart.
  cluster_.kill(diverged);
  send("again");
  cluster_.start(diverged);
  cluster_.wait_until_caught_up();
  EXPECT_THAT(cluster_.inbox(diverged, ReadMode::linearizable, anna_), ElementsAre("hello", "again"));
}

TEST_F(StateComparisonTest, DivergedLeaderStopsLeading) {
  const std::uint32_t diverged = cluster_.wait_for_leader();
  change_a_row(diverged);
  ASSERT_TRUE(wait_until([&] {
    const std::uint32_t leader = cluster_.wait_for_leader();
    if (leader != diverged) {
      cluster_.node(leader).run_admin_operation(TransferLeadership{base::NodeId(diverged)},
                                                std::chrono::steady_clock::now() + std::chrono::seconds(1),
                                                [](const AdminOutcome&) {});
    }
    return leader == diverged;
  }));
  std::vector<StateMatch> expected(3, StateMatch::same);
  expected[diverged - 1] = StateMatch::differs;
  EXPECT_EQ(verify(), expected);
  EXPECT_TRUE(wait_until([&] { return cluster_.wait_for_leader() != diverged; }));
  expect_repaired(diverged);
}

// Simulates a node that marked its state as diverged, and stopped before it had received a snapshot.
TEST_F(StateComparisonTest, DivergedStateIsNotUsedAfterRestart) {
  const std::uint32_t diverged = cluster_.other_than(cluster_.wait_for_leader());
  change_a_row(diverged);
  cluster_.stop(diverged);
  {
    const auto state = chat::StateMachine::open({.path = cluster_.folder(diverged) + "/state.db", .vfs = {}});
    ASSERT_TRUE(state.has_value());
    ASSERT_TRUE((*state)->mark_diverged().has_value());
  }
  cluster_.start(diverged);
  // The restart alone must make the node give up its state. Check for the renamed file before any state
  // comparison runs, because a comparison would have the same effect.
  ASSERT_TRUE(std::filesystem::exists(cluster_.folder(diverged) + "/state.db.given-up"));
  expect_repaired(diverged);
}

TEST_F(StateComparisonTest, ReportsKilledNodeAsUnreachable) {
  ASSERT_TRUE(wait_until([&] { return do_all_states_match(); }));
  const std::uint32_t killed = cluster_.other_than(cluster_.wait_for_leader());
  cluster_.kill(killed);
  std::vector<StateMatch> expected(3, StateMatch::same);
  expected[killed - 1] = StateMatch::unreachable;
  EXPECT_TRUE(wait_until([&] { return verify() == expected; }));
}

}  // namespace
}  // namespace parley::node::testing
