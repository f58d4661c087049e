#include "base/threads/interruptible_sleep.h"

#include <gtest/gtest.h>

#include <thread>

namespace parley::base {
namespace {

TEST(InterruptibleSleep, LastsItsWholeLengthWithoutAStop) {
  constexpr std::chrono::milliseconds kLength(5);
  const auto start = std::chrono::steady_clock::now();
  EXPECT_TRUE(sleep_unless_stopped(kLength, {}));
  EXPECT_GE(std::chrono::steady_clock::now() - start, kLength);
}

TEST(InterruptibleSleep, EndsWhenAnotherThreadRequestsAStop) {
  std::stop_source source;
  const std::jthread stopper([&source] { source.request_stop(); });
  EXPECT_FALSE(sleep_unless_stopped(std::chrono::hours(1), source.get_token()));
}

TEST(InterruptibleSleep, ReportsAStopEvenIfTheLengthIsNegative) {
  std::stop_source source;
  EXPECT_TRUE(sleep_unless_stopped(std::chrono::hours(-1), source.get_token()));
  source.request_stop();
  EXPECT_FALSE(sleep_unless_stopped(std::chrono::hours(-1), source.get_token()));
}

}  // namespace
}  // namespace parley::base
