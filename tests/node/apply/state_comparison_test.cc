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
    ASSERT_TRUE(cluster_.write_until_known(cluster_.wait_for_leader(), cluster_.message(anna_, anna_, body)));
  }
  // Has the leader compare the states, and returns each node's result in id order. The result is empty if the
  // operation was refused or the leader changed.
  [[nodiscard]] std::vector<Likeness> verify() {
    std::promise<OrderOutcome> promise;
    cluster_.node(cluster_.wait_for_leader())
        .change_cluster(VerifyStates{}, std::chrono::steady_clock::now() + std::chrono::seconds(30),
                        [&promise](OrderOutcome what) { promise.set_value(std::move(what)); });
    const OrderOutcome outcome = promise.get_future().get();
    std::vector<Likeness> nodes;
    if (const auto* compared = std::get_if<StatesCompared>(&outcome)) {
      std::ranges::transform(compared->nodes, std::back_inserter(nodes), &ComparedNode::likeness);
    }
    return nodes;
  }
  [[nodiscard]] bool are_all_the_same() {
    const std::vector<Likeness> nodes = verify();
    return nodes.size() == 3 &&
           std::ranges::all_of(nodes, [](Likeness one) { return one == Likeness::same; });
  }
  void change_a_row(std::uint32_t id) {
    cluster_.wait_until_equal();
    cluster_.stop(id);
    {
      SQLite::Database state(cluster_.folder(id) + "/state.db", SQLite::OPEN_READWRITE);
      EXPECT_EQ(state.exec("UPDATE message SET body = 'Hello'"), 1);
    }
    cluster_.start(id);
    wait_until_all_are_in_touch();
  }
  // Waits until the leader sees all nodes as healthy, because a comparison does not wait for unreachable
  // nodes.
  void wait_until_all_are_in_touch() {
    EXPECT_TRUE(wait_until([&] {
      const NodeStatus status = cluster_.node(cluster_.wait_for_leader()).status();
      return status.is_leader && status.nodes.size() == 3 &&
             std::ranges::all_of(status.nodes, [](const PeerView& node) { return node.healthy; });
    }));
  }
  void expect_mended(std::uint32_t id) {
    EXPECT_TRUE(wait_until([&] { return cluster_.node(id).status().trouble.empty(); }))
        << cluster_.node(id).status().trouble;
    EXPECT_TRUE(wait_until([&] { return are_all_the_same(); }));
    EXPECT_THAT(cluster_.inbox(id, ReadMode::stale, anna_), ElementsAre("hello"));
    SQLite::Database kept(cluster_.folder(id) + "/state.db.given-up", SQLite::OPEN_READWRITE);
    EXPECT_EQ(kept.execAndGet("SELECT body FROM message").getString(), "Hello") << "kept for people";
  }

  TestCluster cluster_{3};
  TestUser anna_;
};

TEST_F(StateComparisonTest, DivergedFollowerIsReportedAndReceivesSnapshot) {
  ASSERT_TRUE(wait_until([&] { return are_all_the_same(); }));
  const std::uint32_t wrong = cluster_.other_than(cluster_.wait_for_leader());
  change_a_row(wrong);
  std::vector<Likeness> expected(3, Likeness::same);
  expected[wrong - 1] = Likeness::differs;
  EXPECT_EQ(verify(), expected);
  expect_mended(wrong);
  // Installing the snapshot has compacted the node's log. The node must still be able to restart.
  cluster_.kill(wrong);
  send("again");
  cluster_.start(wrong);
  cluster_.wait_until_equal();
  EXPECT_THAT(cluster_.inbox(wrong, ReadMode::linearizable, anna_), ElementsAre("hello", "again"));
}

TEST_F(StateComparisonTest, DivergedLeaderStopsLeading) {
  const std::uint32_t wrong = cluster_.wait_for_leader();
  change_a_row(wrong);
  ASSERT_TRUE(wait_until([&] {
    const std::uint32_t leader = cluster_.wait_for_leader();
    if (leader != wrong) {
      cluster_.node(leader).change_cluster(TransferLeadership{base::NodeId(wrong)},
                                           std::chrono::steady_clock::now() + std::chrono::seconds(1),
                                           [](const OrderOutcome&) {});
    }
    return leader == wrong;
  }));
  std::vector<Likeness> expected(3, Likeness::same);
  expected[wrong - 1] = Likeness::differs;
  EXPECT_EQ(verify(), expected);
  EXPECT_TRUE(wait_until([&] { return cluster_.wait_for_leader() != wrong; }));
  expect_mended(wrong);
}

// Simulates a node that marked its state as diverged, and stopped before it had received a snapshot.
TEST_F(StateComparisonTest, DivergedStateIsNotUsedAfterRestart) {
  const std::uint32_t wrong = cluster_.other_than(cluster_.wait_for_leader());
  change_a_row(wrong);
  cluster_.stop(wrong);
  {
    const auto state = chat::StateMachine::open({.path = cluster_.folder(wrong) + "/state.db", .vfs = {}});
    ASSERT_TRUE(state.has_value());
    ASSERT_TRUE((*state)->give_up().has_value());
  }
  cluster_.start(wrong);
  expect_mended(wrong);
}

TEST_F(StateComparisonTest, ReportsKilledNodeAsUnreachable) {
  ASSERT_TRUE(wait_until([&] { return are_all_the_same(); }));
  const std::uint32_t silent = cluster_.other_than(cluster_.wait_for_leader());
  cluster_.kill(silent);
  std::vector<Likeness> expected(3, Likeness::same);
  expected[silent - 1] = Likeness::silent;
  EXPECT_TRUE(wait_until([&] { return verify() == expected; }));
}

}  // namespace
}  // namespace parley::node::testing
