// Tests Parker, with which one thread sleeps until another wakes it.
#include "base/threads/parker.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <thread>

namespace parley::base {
namespace {

using std::chrono::steady_clock;

TEST(Parker, WakeBeforeWaitIsRemembered) {
  Parker parker;
  parker.wake();
  parker.wake();
  parker.wait();  // Returns at once, because of the earlier wake().
  const auto until = steady_clock::now() + std::chrono::milliseconds(20);
  // The two wake-ups counted as one, which is now consumed. Only a signal could end this wait early.
  parker.wait_until(until);
  EXPECT_GE(steady_clock::now(), until);
}

TEST(Parker, DoesNotWaitForPastDeadline) {
  for (const auto deadline : {steady_clock::time_point::min(), steady_clock::now()}) {
    Parker parker;
    const auto waiting = std::async(std::launch::async, [&] { parker.wait_until(deadline); });
    EXPECT_EQ(waiting.wait_for(std::chrono::minutes(1)), std::future_status::ready);
    parker.wake();  // Ends the wait if the deadline did not, so that a failing test does not hang.
  }
}

// Two threads wake each other in turn. A single lost wake-up would hang the test.
TEST(Parker, NeverLosesWakeUp) {
  constexpr int kRounds = 20'000;
  Parker worker_parker;
  Parker main_parker;
  std::atomic<int> requested{0};
  std::atomic<int> completed{0};
  std::thread thread([&] {
    for (int round = 1; round <= kRounds; ++round) {
      while (requested.load() < round) {
        worker_parker.wait();
      }
      completed.store(round);
      main_parker.wake();
    }
  });
  for (int round = 1; round <= kRounds; ++round) {
    requested.store(round);
    worker_parker.wake();
    while (completed.load() < round) {
      main_parker.wait();
    }
  }
  thread.join();
  EXPECT_EQ(completed.load(), kRounds);
}

}  // namespace
}  // namespace parley::base
