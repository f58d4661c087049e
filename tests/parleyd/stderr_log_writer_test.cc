// Tests StderrLogWriter, mostly with a pipe that is not being read. Logging must never block, and dropped
// lines must be reported.
#include "parleyd/stderr_log_writer.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <future>
#include <memory>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "tests/parleyd/pipe.h"
#include "tests/support/wait_until.h"

namespace parley::parleyd {
namespace {

using namespace std::chrono_literals;
using testing::Pipe;

constexpr auto kWriteTimeout = 60s;

std::unique_ptr<StderrLogWriter> writer_to(int file, std::size_t max_lines, std::size_t max_bytes) {
  return std::make_unique<StderrLogWriter>(StderrLogWriterOptions{
      .file = file,
      .max_lines = max_lines,
      .max_bytes = max_bytes,
      .format_dropped_line = [](std::uint64_t dropped) { return fmt::format("{} lost\n", dropped); }});
}

std::unique_ptr<StderrLogWriter> writer_to(const Pipe& pipe) {
  return writer_to(pipe.write_fd(), 100'000, 10'000'000);
}

std::string numbered(int number) { return fmt::format("line {:04}\n", number); }

std::string first_lines(int count) {
  std::string text;
  for (int number = 0; number < count; ++number) {
    text += numbered(number);
  }
  return text;
}

// Reads until `dropped` lines have been reported as dropped, and returns the lines before the first report.
// The total may be spread over several reports, depending on when the writer thread ran.
std::string read_until_drops_reported(Pipe& pipe, std::uint64_t dropped) {
  std::string before;
  std::uint64_t reported = 0;
  while (reported < dropped) {
    const std::string text = pipe.read_until(" lost\n");
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
      if (line.ends_with(" lost")) {
        reported += std::stoull(line);
      } else {
        EXPECT_EQ(reported, 0U) << line << " was written after the report of dropped lines";
        before += line + '\n';
      }
    }
    if (text.empty()) {
      break;
    }
  }
  EXPECT_EQ(reported, dropped);
  return before;
}

TEST(StderrLogWriter, NeverBlocksAndReportsDroppedLinesInOrder) {
  Pipe pipe;
  pipe.fill();
  const auto writer = writer_to(pipe.write_fd(), 100, 10'000'000);
  for (int number = 0; number < 1'000; ++number) {
    writer->push(numbered(number));
  }
  EXPECT_EQ(read_until_drops_reported(pipe, 900), first_lines(100));
  ASSERT_TRUE(writer->wait_until_written(kWriteTimeout));
  writer->push("again\n");
  EXPECT_EQ(pipe.read_until("again\n"), "again\n");
}

TEST(StderrLogWriter, LimitsQueuedBytes) {
  Pipe pipe;
  pipe.fill();
  const std::size_t max_bytes = (5 * numbered(0).size()) + 1;
  const auto has_reported = std::make_shared<std::atomic<bool>>(false);
  const auto format_report = [has_reported](std::uint64_t dropped) {
    return has_reported->exchange(true) ? fmt::format("{} lost\n", dropped) : std::string("first report\n");
  };
  StderrLogWriter writer(StderrLogWriterOptions{.file = pipe.write_fd(),
                                                .max_lines = 100,
                                                .max_bytes = max_bytes,
                                                .format_dropped_line = format_report});
  // The writer drops this oversized line, and tries to write a report about the drop. That write blocks the
  // writer thread, because the pipe is full. All later lines therefore queue up in one batch.
  writer.push(std::string(max_bytes + 1, 'x'));
  ASSERT_TRUE(testing::wait_until([&] { return has_reported->load(); }));
  for (int number = 0; number < 8; ++number) {
    writer.push(numbered(number));
  }
  writer.push("\n");  // This line would fit, but it is dropped because the lines before it were.
  EXPECT_EQ(pipe.read_until(" lost\n"), "first report\n" + first_lines(5) + "4 lost\n");
}

TEST(StderrLogWriter, DropsOnlyTheLineThatExceedsTheQueue) {
  Pipe pipe;
  const auto writer = writer_to(pipe.write_fd(), 100, 10);
  writer->push(std::string(11, 'x'));
  EXPECT_EQ(pipe.read_until(" lost\n"), "1 lost\n");
  ASSERT_TRUE(writer->wait_until_written(kWriteTimeout));
  writer->push("short\n");
  EXPECT_EQ(pipe.read_until("short\n"), "short\n");
}

TEST(StderrLogWriter, KeepsEachThreadsOrderAndFlushesOnStop) {
  constexpr int kLines = 4'000;  // For each thread. The total exceeds the capacity of a pipe.
  Pipe pipe;
  auto read = std::async(std::launch::async, [&] { return pipe.read_until_closed(); });
  auto writer = writer_to(pipe);
  {
    std::vector<std::jthread> threads;
    for (int thread = 0; thread < 4; ++thread) {
      threads.emplace_back([&writer, thread] {
        for (int number = 0; number < kLines; ++number) {
          writer->push(fmt::format("{} {}\n", thread, number));
        }
      });
    }
  }
  EXPECT_TRUE(writer->stop(kWriteTimeout));
  writer.reset();
  pipe.close_write_end();
  std::array<int, 4> next{};
  std::istringstream lines(read.get());
  std::size_t thread = 0;
  int number = 0;
  while (lines >> thread >> number) {
    ASSERT_EQ(number, next.at(thread)++) << "of thread " << thread;
  }
  EXPECT_EQ(next, (std::array<int, 4>{kLines, kLines, kLines, kLines}));
}

TEST(StderrLogWriter, StopAbandonsABlockedWriterThread) {
  Pipe pipe;
  pipe.fill();
  {
    const auto writer = writer_to(pipe);
    writer->push("left behind\n");
    EXPECT_FALSE(writer->stop(10ms));
    writer->push("too late\n");
  }
  // The writer thread has its own duplicate of the descriptor, so the pipe stays open until that thread
  // exits.
  pipe.close_write_end();
  EXPECT_EQ(pipe.read_until_closed(), "left behind\n");
}

TEST(StderrLogWriter, ReportsWhetherAllLinesAreWritten) {
  Pipe pipe;
  const auto writer = writer_to(pipe);
  EXPECT_TRUE(writer->wait_until_written(0ms)) << "nothing was pushed";
  writer->push("written\n");
  EXPECT_TRUE(writer->wait_until_written(kWriteTimeout));
  EXPECT_EQ(pipe.read_until("written\n"), "written\n");
  pipe.fill();
  writer->push("waits\n");
  EXPECT_FALSE(writer->wait_until_written(10ms));
  EXPECT_EQ(pipe.read_until("waits\n"), "waits\n");
  EXPECT_TRUE(writer->wait_until_written(kWriteTimeout));
}

TEST(StderrLogWriter, LosesNothingOnANonBlockingPipe) {
  Pipe pipe;
  pipe.fill();
  pipe.set_blocking(false);
  const auto writer = writer_to(pipe);
  for (int number = 0; number < 1'000; ++number) {
    writer->push(numbered(number));
  }
  EXPECT_EQ(pipe.read_until(numbered(999)), first_lines(1'000));
}

TEST(StderrLogWriter, UnwritableFileDoesNotBlock) {
  const int full_disk = ::open("/dev/full", O_WRONLY | O_CLOEXEC);
  ASSERT_GE(full_disk, 0);
  for (const int file : {full_disk, -1}) {
    const auto writer = writer_to(file, 100, 10'000'000);
    for (int number = 0; number < 1'000; ++number) {
      writer->push(numbered(number));
    }
    EXPECT_TRUE(writer->stop(kWriteTimeout));
  }
  ::close(full_disk);
}

}  // namespace
}  // namespace parley::parleyd
