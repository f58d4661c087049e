// Tests parleyd's logging to stderr: the format of a line, flushing before the process ends, and the
// behaviour when stderr is a full pipe.
#include "parleyd/logging.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <string>

#include "base/ensure.h"
#include "base/os/standard_descriptors.h"
#include "tests/parleyd/pipe.h"

namespace parley::parleyd {
namespace {

using ::testing::ExitedWithCode;
using ::testing::KilledBySignal;
using ::testing::MatchesRegex;
using testing::Pipe;

constexpr const char* kTime = "[0-9]{4}-[0-9]{2}-[0-9]{2} [0-9]{2}:[0-9]{2}:[0-9]{2}\\.[0-9]{3} ";

TEST(Logging, LinesStartWithTimeAndLevel) {
  Pipe pipe;
  const auto logger = make_logger(make_log_writer(pipe.write_fd()));
  logger->info("{} is here", 7);
  EXPECT_THAT(pipe.read_until("here\n"), MatchesRegex(std::string(kTime) + "info    7 is here\n"));
  logger->debug("not logged");
  logger->warn("there");
  EXPECT_THAT(pipe.read_until("there\n"), MatchesRegex(std::string(kTime) + "warning there\n"));
}

TEST(Logging, ReportsDroppedLines) {
  constexpr int kMaxQueuedLines = 8'192;
  Pipe pipe;
  pipe.fill();
  const auto logger = make_logger(make_log_writer(pipe.write_fd()));
  for (int number = 0; number < kMaxQueuedLines + 3; ++number) {
    logger->info("line {}.", number);
  }
  const std::string text = pipe.read_until("blocked or failing\n");
  const std::string last = fmt::format("line {}.\n", kMaxQueuedLines - 1);
  const std::size_t at = text.find(last);
  ASSERT_NE(at, std::string::npos) << text.substr(text.size() - std::min<std::size_t>(text.size(), 300));
  EXPECT_THAT(
      text.substr(at + last.size()),
      MatchesRegex(std::string(kTime) +
                   "warning 3 log lines were dropped because standard error was blocked or failing\n"));
}

[[noreturn]] void fail_to_start() {
  {
    const LoggingScope lines;
    spdlog::error("cannot start");
  }
  ::_exit(3);
}

[[noreturn]] void fail_with_stderr_at(int file) {
  ::dup2(file, STDERR_FILENO);
  fail_to_start();
}

[[noreturn]] void stop_with_stderr_at(int file) {
  ::dup2(file, STDERR_FILENO);
  const LoggingScope lines;
  spdlog::info("before");
  spdlog::critical("broken");
  base::stop_process("broken");
}

[[noreturn]] void open_file_after_closing_standard_descriptors() {
  for (const int file : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    ::close(file);
  }
  base::reserve_standard_descriptors();
  const int file = ::open("/dev/null", O_WRONLY);
  ::_exit(file > STDERR_FILENO && ::write(STDERR_FILENO, "x", 1) < 0 ? 0 : 1);
}

TEST(LoggingDeathTest, ErrorIsWrittenBeforeTheProcessExits) {
  EXPECT_EXIT(fail_to_start(), ExitedWithCode(3), "error   cannot start");
}

TEST(LoggingDeathTest, ProcessExitsEvenIfStderrIsBlocked) {
  Pipe pipe;
  pipe.fill();
  EXPECT_EXIT(fail_with_stderr_at(pipe.write_fd()), ExitedWithCode(3), "");
}

TEST(LoggingDeathTest, LinesAreWrittenBeforeABrokenInvariantAborts) {
  EXPECT_EXIT(stop_with_stderr_at(STDERR_FILENO), KilledBySignal(SIGABRT),
              "info    before\n.*critical broken\nparley: stopped by a broken invariant: broken");
}

TEST(LoggingDeathTest, BrokenInvariantAbortsEvenIfStderrIsBlocked) {
  Pipe pipe;
  pipe.fill();
  EXPECT_EXIT(stop_with_stderr_at(pipe.write_fd()), KilledBySignal(SIGABRT), "");
}

TEST(LoggingDeathTest, ClosedStandardDescriptorsAreNotReused) {
  EXPECT_EXIT(open_file_after_closing_standard_descriptors(), ExitedWithCode(0), "");
}

}  // namespace
}  // namespace parley::parleyd
