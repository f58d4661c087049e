// Tests CoreInbox: when it wakes the core thread, and what happens to producers when it is full or closed.
#include "node/core/core_inbox.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <vector>

namespace parley::node {
namespace {

struct CountingThread final : CoreThread {
  void start(Iteration /*iteration*/) override {}
  void wake() override { ++wakes; }
  [[nodiscard]] bool is_current_thread() const override { return is_core_thread; }
  void stop() override {}

  std::atomic<int> wakes = 0;
  bool is_core_thread = false;
};

std::vector<std::uint64_t> batch_numbers(const std::deque<CoreEvent>& events) {
  std::vector<std::uint64_t> found;
  for (const CoreEvent& event : events) {
    found.push_back(std::get<BatchPersisted>(event).batch_number);
  }
  return found;
}

TEST(CoreInbox, KeepsOrderAndWakesCoreOncePerIteration) {
  CountingThread core;
  CoreInbox inbox(10, core);
  ASSERT_TRUE(inbox.try_push(BatchPersisted{1}));
  ASSERT_TRUE(inbox.push_blocking(BatchPersisted{2}));
  EXPECT_EQ(core.wakes, 1);
  EXPECT_THAT(batch_numbers(inbox.take_all()), ::testing::ElementsAre(1, 2));
  ASSERT_TRUE(inbox.try_push(BatchPersisted{3}));
  EXPECT_EQ(core.wakes, 2);
}

TEST(CoreInbox, RejectsOrBlocksWhenFullAndRejectsWhenClosed) {
  CountingThread core;
  CoreInbox inbox(1, core);
  ASSERT_TRUE(inbox.try_push(BatchPersisted{1}));
  EXPECT_FALSE(inbox.try_push(BatchPersisted{2}));
  auto blocked_push =
      std::async(std::launch::async, [&inbox] { return inbox.push_blocking(BatchPersisted{3}); });
  EXPECT_THAT(batch_numbers(inbox.take_all()), ::testing::ElementsAre(1));
  EXPECT_TRUE(blocked_push.get());
  blocked_push = std::async(std::launch::async, [&inbox] { return inbox.push_blocking(BatchPersisted{4}); });
  inbox.close();
  EXPECT_FALSE(blocked_push.get());
  EXPECT_FALSE(inbox.try_push(BatchPersisted{5}));
}

TEST(CoreInbox, CoreThreadNeverBlocksOnFullInbox) {
  CountingThread core;
  core.is_core_thread = true;
  CoreInbox inbox(1, core);
  ASSERT_TRUE(inbox.push_blocking(BatchPersisted{1}));
  ASSERT_TRUE(inbox.push_blocking(BatchPersisted{2}));
  EXPECT_THAT(batch_numbers(inbox.take_all()), ::testing::ElementsAre(1, 2));
}

TEST(CoreInbox, CloseCompletesAppliedWritesAndFailsQueuedWrites) {
  CountingThread core;
  CoreInbox inbox(10, core);
  std::vector<bool> are_done;
  const auto write = [&are_done] {
    auto pending = std::make_unique<PendingWrite>();
    pending->done = [&are_done](const auto& result) { are_done.push_back(result.has_value()); };
    return pending;
  };
  WriteResults results;
  results.emplace_back(write(), chat::CommandResult());
  ASSERT_TRUE(inbox.try_push(std::move(results)));
  ASSERT_TRUE(inbox.try_push(write()));
  inbox.close();
  EXPECT_THAT(are_done, ::testing::ElementsAre(true, false));
}

}  // namespace
}  // namespace parley::node
