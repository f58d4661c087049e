// Tests running the core loop on the network thread's event loop: when iterations run, and when they stop.
#include "gateway/core_on_event_loop.h"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <memory>

#include "tests/support/wait_until.h"

namespace parley::gateway {
namespace {

TEST(CoreOnEventLoop, IteratesWhenWokenOrDueButNotAfterEnd) {
  using std::chrono::milliseconds;
  const auto loop = std::make_shared<EventLoop>();
  loop->start();
  const auto core = make_core_on_event_loop(loop);
  std::atomic<int> iterations = 0;
  std::atomic<milliseconds> interval = milliseconds(std::chrono::hours(1));
  core->wake();  // Harmless although no iteration callback is set yet.
  core->start([&] {
    EXPECT_TRUE(core->is_current_thread());
    const auto next = std::chrono::steady_clock::now() + interval.load();
    ++iterations;
    return next;
  });
  EXPECT_FALSE(core->is_current_thread());
  EXPECT_TRUE(parley::testing::wait_until([&] { return iterations == 1; }));
  loop->run_and_wait([&] {
    core->wake();
    core->wake();
  });
  EXPECT_TRUE(parley::testing::wait_until([&] { return iterations >= 2; }));
  // The event loop runs all deferred tasks before the next posted task, so the count is final after this
  // call.
  loop->run_and_wait([] {});
  EXPECT_EQ(iterations, 2) << "two wake-ups in one task cause only one iteration";
  interval = milliseconds(1);
  core->wake();
  EXPECT_TRUE(parley::testing::wait_until([&] { return iterations > 10; }))
      << "an earlier time replaces the later";
  core->stop();
  const int last = iterations;
  core->wake();
  loop->stop();
  EXPECT_EQ(iterations, last);
}

}  // namespace
}  // namespace parley::gateway
