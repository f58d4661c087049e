// Tests InterruptHandler. Each case sends signals to its own process, so it runs as a death test.
#include "cli/process/interrupt_handler.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdlib>

#include "cli/process/signal_fd.h"
#include "tests/support/wait_until.h"

namespace parley::cli {
namespace {

// The signal arrives after a response but before the response is printed. Printing can block for ever, so the
// signal must still terminate the process.
TEST(InterruptHandlerDeathTest, EnablingTerminationActsOnEarlierSignal) {
  const auto begin_after_a_signal = [] {
    Interruption interruption;
    ::kill(::getpid(), SIGTERM);
    if (testing::wait_until([&] { return interruption.signal()->load() == SIGTERM; })) {
      interruption.ends_at_once(true);
    }
    std::_Exit(0);
  };
  EXPECT_EXIT(begin_after_a_signal(), ::testing::KilledBySignal(SIGTERM), "");
}

// Users often press Ctrl-C twice, and closing the terminal afterwards sends SIGHUP.
TEST(InterruptHandlerDeathTest, SecondSignalDoesNotTerminateDuringCleanup) {
  const auto take_two = [] {
    const Interruption::Signal first = [] {
      const Interruption interruption({.again_ends = false});
      ::kill(::getpid(), SIGINT);
      const bool is_asked = testing::wait_until([&] { return interruption.stop_token().stop_requested(); });
      ::kill(::getpid(), SIGHUP);
      return is_asked ? interruption.signal() : nullptr;
    }();  // The handler's destructor consumes pending signals.
    std::_Exit(first && first->load() == SIGINT ? 7 : 1);
  };
  EXPECT_EXIT(take_two(), ::testing::ExitedWithCode(7), "");
}

TEST(InterruptHandlerDeathTest, IgnoresSignalsRightAfterConstruction) {
  const auto begin_after_a_burst = [] {
    const Signals held;
    ::kill(::getpid(), SIGINT);
    std::stop_token stop;
    {
      const Interruption interruption({.again_ends = false, .deaf_for = std::chrono::hours(1)});
      ::kill(::getpid(), SIGTERM);
      stop = interruption.stop_token();
    }
    std::_Exit(stop.stop_requested() || held.take() ? 1 : 7);
  };
  EXPECT_EXIT(begin_after_a_burst(), ::testing::ExitedWithCode(7), "");
}

}  // namespace
}  // namespace parley::cli
