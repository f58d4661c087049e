// Tests how the time of the network thread and of the workers is shared among clients.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <string>

#include "gateway/net/event_loop.h"
#include "gateway/net/fair_queue.h"
#include "gateway/net/recent_maximum.h"
#include "gateway/net/worker_pool.h"
#include "gateway/rpc/event_encoder.h"
#include "gateway/rpc/rpc_method.h"
#include "parley/v1/api.pb.h"
#include "tests/support/wait_until.h"

namespace parley::gateway {
namespace {

using namespace std::chrono_literals;
using parley::testing::wait_until;

constexpr ClientId kGreedy{1};
constexpr ClientId kModest{2};
constexpr std::size_t kLargeJobBytes = 1024UL * 1024;

// Runs up to `count` jobs and returns them in the order in which they ran. Each job is a letter. An
// upper-case job takes 10 ms, and a lower-case job takes 1 ms.
std::string run_jobs(FairQueue<char>& queue, int count) {
  std::string order;
  for (int i = 0; i < count && !queue.empty(); ++i) {
    order += *queue.take();
    queue.finish(order.back() < 'a' ? 10ms : 1ms);
  }
  return order;
}

TEST(FairQueue, CheapJobsOvertakeAnotherClientsBacklog) {
  FairQueue<char> queue;
  for (const char job : std::string("ABC")) {
    queue.push(kGreedy, job);
  }
  for (const char job : std::string("abcdefghijkl")) {
    queue.push(kModest, job);
  }
  EXPECT_EQ(run_jobs(queue, 100), "AabcdefghijBklC");
}

TEST(FairQueue, NewClientsDoNotStarveExistingClient) {
  FairQueue<char> queue;
  queue.push(kGreedy, 'A');
  queue.push(kGreedy, 'B');
  std::string order;
  for (std::uint64_t id = 10; id < 1'000; ++id) {
    queue.push(ClientId(id), 'n');
    order += run_jobs(queue, 1);
  }
  EXPECT_LT(order.find('B'), 50U);
}

TEST(EventLoop, BusyClientDoesNotStarveOtherWork) {
  EventLoop loop;
  loop.start();
  std::function<void(TaskKind)> forever = [&](TaskKind lane) {
    loop.post_for(kGreedy, lane, [&forever, lane] { forever(lane); });
  };
  forever(TaskKind::requests);
  forever(TaskKind::streams);
  std::atomic<int> done = 0;
  loop.post_for(kModest, TaskKind::requests, [&] { ++done; });
  loop.post_for(kModest, TaskKind::streams, [&] { ++done; });
  loop.run_and_wait([&] {
    loop.defer([&] { ++done; });
    loop.post_after(1ms, [&] { ++done; });
  });
  EXPECT_TRUE(wait_until([&] { return done == 4; }));
  loop.stop();
}

TEST(RecentMaximum, KeepsAPeakForOneToTwoMinutes) {
  const RecentMaximum::Time start(10min);
  RecentMaximum maximum;
  maximum.record(500ms, start + 59s);
  maximum.record(2ms, start + 61s);
  EXPECT_EQ(maximum.get(start + 119s), 500ms);
  EXPECT_EQ(maximum.get(start + 120s), 2ms);
  EXPECT_EQ(maximum.get(start + 10min), 0ms);
}

// The worker for large jobs is blocked until the test ends.
class BusyWorkerPool : public ::testing::Test {
 protected:
  BusyWorkerPool() {
    pool_.submit(kGreedy, kLargeJobBytes, [this] {
      is_blocked_ = true;
      unblock_.get_future().wait();
    });
    EXPECT_TRUE(wait_until([this] { return is_blocked_.load(); }));
  }
  void TearDown() override { unblock_.set_value(); }

  bool submit_large(ClientId client) {
    return pool_.try_submit(client, kLargeJobBytes, kLargeJobBytes, [] {});
  }

  std::promise<void> unblock_;
  std::atomic<bool> is_blocked_ = false;
  std::atomic<int> done_ = 0;
  WorkerPool pool_{
      {.max_worker_bytes = 6 * kLargeJobBytes, .max_worker_bytes_per_connection = 2 * kLargeJobBytes}};
};

TEST_F(BusyWorkerPool, SmallerJobsDoNotWait) {
  EXPECT_TRUE(pool_.try_submit(kModest, 16'384, 16'384, [this] { ++done_; }));
  EXPECT_TRUE(pool_.try_submit(kModest, 400'000, 400'000, [this] { ++done_; }));
  EXPECT_TRUE(wait_until([this] { return done_ == 2; }));
}

TEST_F(BusyWorkerPool, RejectsClientsWithBacklogBeforeNewClients) {
  EXPECT_TRUE(submit_large(kGreedy));
  EXPECT_TRUE(submit_large(kGreedy));
  EXPECT_FALSE(submit_large(kGreedy)) << "the limit of one connection";
  EXPECT_TRUE(submit_large(kModest));
  EXPECT_FALSE(submit_large(kModest)) << "half of the total is reserved for clients with nothing waiting";
  for (std::uint64_t id = 10; id < 13; ++id) {
    EXPECT_TRUE(submit_large(ClientId(id)));
  }
  EXPECT_FALSE(submit_large(ClientId(13))) << "the total limit";
}

TEST(EventEncoder, StreamsShareEncodedEventAndItsBudgetCharge) {
  const RpcMethod& watch = *find_rpc_method("/parley.v1.MessageService/Watch");
  const auto budget = std::make_shared<service::ResponseBudget>(1'000'000);
  v1::WatchResponse event;
  event.mutable_message()->set_body(std::string(10'000, 'x'));
  EventEncoder encoder;
  auto first = encoder.encode(watch, Codec::json, event.SerializeAsString(), budget.get());
  auto second = encoder.encode(watch, Codec::json, event.SerializeAsString(), budget.get());
  EXPECT_EQ(first, second);
  EXPECT_THAT(budget->used_bytes(), ::testing::AllOf(::testing::Gt(10'000U), ::testing::Lt(11'000U)));
  EXPECT_NE(*encoder.encode(watch, Codec::proto, event.SerializeAsString(), budget.get()), *first);
  first.reset();
  second.reset();
  EXPECT_EQ(budget->used_bytes(), 0U);
}

}  // namespace
}  // namespace parley::gateway
