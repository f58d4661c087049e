// Tests CoreInbox: when it wakes the core thread, and what happens to producers when it is full or closed.
#include "node/core/core_inbox.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <future>
#include <vector>

#include "tests/support/wait_until.h"

namespace parley::node {
namespace {

struct CountingThread final : CoreThread {
  void start(Iteration /*iteration*/) override {}
  void wake() override { ++wakes; }
  [[nodiscard]] bool is_current_thread() const override {
    ++thread_checks;
    return is_core_thread;
  }
  void stop() override {}

  std::atomic<int> wakes = 0;
  mutable std::atomic<int> thread_checks = 0;
  bool is_core_thread = false;
};

std::vector<std::uint64_t> batch_numbers(const std::deque<CoreEvent>& events) {
  std::vector<std::uint64_t> found;
  for (const CoreEvent& event : events) {
    found.push_back(std::get<BatchPersisted>(event).batch_number);
  }
  return found;
}

// Starts push_blocking() on another thread, and waits until that call has blocked or returned. The inbox
// calls is_current_thread() only when it is full, and then holds its mutex until the push blocks. So the
// test's next call to the inbox cannot overtake the push.
std::future<bool> start_push(CoreInbox& inbox, const CountingThread& core, std::uint64_t batch_number) {
  const int checks_before = core.thread_checks;
  auto push = std::async(std::launch::async, [&inbox, batch_number] {
    return inbox.push_blocking(BatchPersisted{batch_number});
  });
  const auto has_returned = [&push] {
    return push.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
  };
  EXPECT_TRUE(
      parley::testing::wait_until([&] { return core.thread_checks > checks_before || has_returned(); }));
  EXPECT_FALSE(has_returned()) << "the push of batch " << batch_number << " did not block";
  return push;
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
  auto blocked_push = start_push(inbox, core, 3);
  EXPECT_THAT(batch_numbers(inbox.take_all()), ::testing::ElementsAre(1));
  EXPECT_TRUE(blocked_push.get());
  blocked_push = start_push(inbox, core, 4);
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
