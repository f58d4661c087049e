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
    InterruptHandler handler;
    ::kill(::getpid(), SIGTERM);
    if (testing::wait_until([&] { return handler.first_signal()->load() == SIGTERM; })) {
      handler.set_terminate_on_signal(true);
    }
    std::_Exit(0);
  };
  EXPECT_EXIT(begin_after_a_signal(), ::testing::KilledBySignal(SIGTERM), "");
}

// Users often press Ctrl-C twice, and closing the terminal afterwards sends SIGHUP.
TEST(InterruptHandlerDeathTest, SecondSignalDoesNotTerminateDuringCleanup) {
  const auto send_two_signals = [] {
    const InterruptHandler::SharedSignal first = [] {
      const InterruptHandler handler({.second_signal_terminates = false});
      ::kill(::getpid(), SIGINT);
      const bool is_stop_requested =
          testing::wait_until([&] { return handler.stop_token().stop_requested(); });
      ::kill(::getpid(), SIGHUP);
      return is_stop_requested ? handler.first_signal() : nullptr;
      // The handler is destroyed here. It consumes a pending SIGHUP, which would otherwise end the process.
    }();
    std::_Exit(first && first->load() == SIGINT ? 7 : 1);
  };
  EXPECT_EXIT(send_two_signals(), ::testing::ExitedWithCode(7), "");
}

TEST(InterruptHandlerDeathTest, IgnoresSignalsRightAfterConstruction) {
  const auto begin_after_a_burst = [] {
    const SignalFd held;
    ::kill(::getpid(), SIGINT);
    std::stop_token stop;
    {
      const InterruptHandler handler(
          {.second_signal_terminates = false, .ignore_for = std::chrono::hours(1)});
      ::kill(::getpid(), SIGTERM);
      stop = handler.stop_token();
    }
    std::_Exit(stop.stop_requested() || held.take() ? 1 : 7);
  };
  EXPECT_EXIT(begin_after_a_burst(), ::testing::ExitedWithCode(7), "");
}

}  // namespace
}  // namespace parley::cli
