// Tests how each node records its recent deliveries, and how one node collects the records of all nodes.
#include "operations/integrations/delivery_history.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/text/terminal_escaping.h"
#include "parley/v1/api.pb.h"
#include "tests/operations/fake_cluster.h"

namespace parley::operations {
namespace {

class RecentDeliveries : public ::testing::Test {
 public:
  // Returns the times of the deliveries in milliseconds.
  static std::vector<std::int64_t> times_of(const v1::ListDeliveriesResponse& list) {
    std::vector<std::int64_t> times;
    for (const v1::Delivery& delivery : list.deliveries()) {
      times.push_back(delivery.at().seconds() * 1000 + delivery.at().nanos() / 1'000'000);
    }
    return times;
  }

  const chat::HookId hook{7};
  FakeCluster cluster{3};
  DeliveryHistory first{cluster.node(1)};
  DeliveryHistory second{cluster.node(2)};
  DeliveryHistory third{cluster.node(3)};
};

TEST_F(RecentDeliveries, AreMergedFromAllNodesNewestFirst) {
  first.record(hook, {.at_unix_ms = 2'500, .has_succeeded = true});
  second.record(hook, {.at_unix_ms = 2'900, .http_status = 500, .problem = "status 500"});
  third.record(hook, {.at_unix_ms = 1'999, .has_succeeded = true});
  third.record(chat::HookId(8), {.at_unix_ms = 9'000, .has_succeeded = true});
  const auto list = first.collect(hook);
  ASSERT_THAT(times_of(list), ::testing::ElementsAre(2'900, 2'500, 1'999));
  EXPECT_EQ(list.deliveries(0).node_id(), 2U);
  EXPECT_EQ(list.deliveries(0).problem(), "status 500");
  EXPECT_EQ(list.deliveries(1).node_id(), 1U);
  EXPECT_EQ(list.unreachable_node_ids_size(), 0);
}

TEST_F(RecentDeliveries, TheNewestFailureOutlastsTwentySuccesses) {
  third.record(hook, {.at_unix_ms = 1, .problem = "older"});
  second.record(hook, {.at_unix_ms = 2, .problem = "newer"});
  for (std::int64_t at_ms = 10; at_ms < 70; ++at_ms) {
    (at_ms % 2 == 0 ? first : second).record(hook, {.at_unix_ms = at_ms, .has_succeeded = true});
  }
  const auto times = times_of(first.collect(hook));
  ASSERT_EQ(times.size(), 21U);
  EXPECT_EQ(times[0], 69);
  EXPECT_EQ(times[19], 50);
  EXPECT_EQ(times[20], 2);
  EXPECT_EQ(second.last_failure(hook).value_or(service::DeliveryAttempt()).problem, "newer");
  EXPECT_FALSE(first.last_failure(hook));
}

TEST_F(RecentDeliveries, OnlyFailedPushesAreKept) {
  first.record(chat::HookId(), {.at_unix_ms = 1, .problem = "status 403"});
  first.record(chat::HookId(), {.at_unix_ms = 2, .has_succeeded = true});
  EXPECT_THAT(times_of(second.collect(chat::HookId())), ::testing::ElementsAre(1));
}

TEST_F(RecentDeliveries, AStoppedNodeIsReportedButAnOlderReleaseIsNot) {
  cluster.kill(2);
  cluster.set_older_release(3);
  first.record(hook, {.at_unix_ms = 1});
  const auto list = first.collect(hook);
  EXPECT_EQ(list.deliveries_size(), 1);
  EXPECT_THAT(list.unreachable_node_ids(), ::testing::ElementsAre(2U));
}

TEST_F(RecentDeliveries, MemoryAndResponsesAreBounded) {
  for (std::uint64_t id = 100; id < 400; ++id) {
    second.record(hook, {.problem = "\xff" + std::string(10'000, 'x')});
    second.record(chat::HookId(id), {});
  }
  EXPECT_FALSE(second.last_failure(chat::HookId(100)));
  EXPECT_TRUE(second.last_failure(chat::HookId(399)));
  const auto list = first.collect(hook);
  ASSERT_EQ(list.deliveries_size(), 20);
  EXPECT_TRUE(base::is_utf8(list.deliveries(0).problem()));
  EXPECT_EQ(list.deliveries(0).problem().size(), 500U);
}

}  // namespace
}  // namespace parley::operations
