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
  const auto loop = std::make_shared<Loop>();
  loop->start();
  const auto core = core_on_loop(loop);
  std::atomic<int> turns = 0;
  std::atomic<milliseconds> every = milliseconds(std::chrono::hours(1));
  core->wake();  // Harmless although no iteration callback is set yet.
  core->begin([&] {
    EXPECT_TRUE(core->is_this_thread());
    const auto next = std::chrono::steady_clock::now() + every.load();
    ++turns;
    return next;
  });
  EXPECT_FALSE(core->is_this_thread());
  EXPECT_TRUE(parley::testing::wait_until([&] { return turns == 1; }));
  loop->run([&] {
    core->wake();
    core->wake();
  });
  EXPECT_TRUE(parley::testing::wait_until([&] { return turns == 2; })) << "one for both";
  every = milliseconds(1);
  core->wake();
  EXPECT_TRUE(parley::testing::wait_until([&] { return turns > 10; }))
      << "an earlier time replaces the later";
  core->end();
  const int last = turns;
  core->wake();
  loop->stop();
  EXPECT_EQ(turns, last);
}

}  // namespace
}  // namespace parley::gateway
