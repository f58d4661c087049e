// StderrLogWriter writes diagnostic log lines from a bounded queue, on its own thread. A thread that logs
// therefore never blocks, even if stderr is a paused terminal or a full pipe. When the queue is full, new
// lines are dropped, and a later line reports how many.
//
// Any thread may call push() and wait_until_written(). Only the owner's thread may call stop().
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <thread>

namespace parley::parleyd {

struct StderrLogWriterOptions {
  int file = -1;  // The descriptor to write to. The writer keeps its own duplicate open.
  // These limits cover both the queued lines and the lines that are being written.
  std::size_t max_lines = 8'192;
  std::size_t max_bytes = 4'194'304;
  // Returns the line, including its newline, that reports a number of dropped lines.
  std::function<std::string(std::uint64_t dropped)> format_dropped_line;
};

class StderrLogWriter {
 public:
  explicit StderrLogWriter(StderrLogWriterOptions options);
  ~StderrLogWriter();  // Calls stop() without waiting for queued lines.
  StderrLogWriter(const StderrLogWriter&) = delete;
  StderrLogWriter& operator=(const StderrLogWriter&) = delete;

  // Queues `line`, which must include its newline. Never waits for the output.
  void push(std::string_view line);

  // Waits until all queued lines have been written. Returns false if `timeout` expires first.
  [[nodiscard]] bool wait_until_written(std::chrono::milliseconds timeout);

  // Stops accepting lines and waits for the queued ones to be written. Returns false if `timeout` expires
  // first. The writer thread, which may be blocked in write() forever, is then detached and keeps the queue
  // alive.
  bool stop(std::chrono::milliseconds timeout);

 private:
  class Queue;

  const std::shared_ptr<Queue> queue_;
  std::thread thread_;
};

}  // namespace parley::parleyd
