// Tests RestoreGuard, the reservation of node ids, and TaskThread.
#include <gtest/gtest.h>

#include <atomic>
#include <limits>
#include <stdexcept>

#include "operations/cluster/node_id_reservation.h"
#include "operations/cluster/restore_guard.h"
#include "operations/cluster/task_thread.h"
#include "tests/operations/fake_cluster.h"
#include "tests/support/wait_until.h"

namespace parley::operations {
namespace {

TEST(RestoreGuard, AnOrdinaryClusterMayActAndConfirmingItWritesNothing) {
  FakeCluster cluster;
  RestoreGuard guard(cluster.node(2));
  EXPECT_TRUE(guard.may_act());
  EXPECT_EQ(guard.confirm(), false);
  EXPECT_TRUE(cluster.writes().empty());
}

TEST(RestoreGuard, EachRestoreIsARehearsalUntilItIsConfirmed) {
  FakeCluster cluster;
  for (int restores = 0; restores < 2; ++restores) {
    cluster.restore();
    EXPECT_FALSE(RestoreGuard(cluster.node(1)).may_act());
    EXPECT_EQ(RestoreGuard(cluster.node(2)).confirm(), true);
    EXPECT_TRUE(RestoreGuard(cluster.node(1)).may_act());
    EXPECT_EQ(RestoreGuard(cluster.node(2)).confirm(), false);
  }
}

TEST(RestoreGuard, AFailedConfirmationIsReportedAndChangesNothing) {
  FakeCluster cluster;
  cluster.restore();
  RestoreGuard guard(cluster.node(1));
  cluster.fail_next_writes(WriteFault::unknown_lost);
  EXPECT_FALSE(guard.confirm().has_value());
  EXPECT_FALSE(guard.may_act());
}

TEST(RestoreGuard, ANodeThatCannotReadItsStateMayNotAct) {
  FakeCluster cluster;
  cluster.kill(2);
  EXPECT_FALSE(RestoreGuard(cluster.node(2)).may_act());
}

TEST(NodeIdReservation, SkipsRemovedMembersAndEarlierReservations) {
  FakeCluster cluster;
  cluster.add_member(7);
  cluster.remove_member(7);
  EXPECT_EQ(reserve_node_id(cluster.node(1)), base::NodeId(8));
  cluster.fail_next_writes(WriteFault::unknown_applied);
  EXPECT_FALSE(reserve_node_id(cluster.node(1)).has_value());
  EXPECT_EQ(reserve_node_id(cluster.node(2)), base::NodeId(10));
}

TEST(NodeIdReservation, AReservationThatLosesARaceGetsTheNextId) {
  FakeCluster cluster;
  base::Result<base::NodeId> faster;
  cluster.on_write([&](base::NodeId writer, const Record&) {
    if (writer == base::NodeId(1) && faster->is_none()) {
      faster = reserve_node_id(cluster.node(2));
    }
    return WriteFault::none;
  });
  EXPECT_EQ(reserve_node_id(cluster.node(1)), base::NodeId(5));
  EXPECT_EQ(faster, base::NodeId(4));
}

TEST(NodeIdReservation, StopsAtTheHighestIdThatANodeAccepts) {
  FakeCluster cluster;
  cluster.add_member(999'999);
  EXPECT_EQ(reserve_node_id(cluster.node(1)), base::NodeId(1'000'000));
  EXPECT_FALSE(reserve_node_id(cluster.node(1)).has_value());
}

TEST(NodeIdReservation, DoesNotWrapAround) {
  FakeCluster cluster;
  cluster.add_member(std::numeric_limits<std::uint32_t>::max());
  const auto reserved = reserve_node_id(cluster.node(1));
  ASSERT_FALSE(reserved.has_value());
  EXPECT_EQ(reserved.error().reason, "NO_NODE_ID_LEFT");
}

// A task whose run_once() throws in its second call. All other calls return a delay so long that the task
// runs again only when it is woken.
class ThrowingTask final : public Task {
 public:
  [[nodiscard]] std::chrono::milliseconds run_once(const std::stop_token& /*stop*/) override {
    if (++calls == 2) {
      throw std::runtime_error("a malformed response");
    }
    return std::chrono::milliseconds::max();
  }
  std::atomic<int> calls = 0;
};

TEST(TaskThread, RunsOnceForEachWakeAndSurvivesAnException) {
  ThrowingTask task;
  {
    TaskThread thread("a name that is too long for a thread", task);
    for (int calls = 1; calls < 3; ++calls) {
      ASSERT_TRUE(testing::wait_until([&] { return task.calls == calls; }));
      thread.wake();
    }
    ASSERT_TRUE(testing::wait_until([&] { return task.calls == 3; }));
  }
  EXPECT_EQ(task.calls, 3);
}

}  // namespace
}  // namespace parley::operations
