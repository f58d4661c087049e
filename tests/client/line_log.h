// LineLog collects lines of text from other threads, so that a test can wait for a line. Thread-safe.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace parley::testing {

class LineLog {
 public:
  explicit LineLog(std::chrono::seconds timeout) : timeout_(timeout) {}

  void add(std::string line) {
    const std::scoped_lock lock(mutex_);
    lines_.push_back(std::move(line));
    changed_.notify_all();
  }

  // Waits until `last` is the latest line, and returns all lines. Fails the test after the timeout.
  std::vector<std::string> wait_for(const std::string& last) {
    std::unique_lock lock(mutex_);
    const auto is_latest = [&] { return !lines_.empty() && lines_.back() == last; };
    EXPECT_TRUE(changed_.wait_for(lock, timeout_, is_latest)) << last;
    return lines_;
  }

 private:
  const std::chrono::seconds timeout_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<std::string> lines_;
};

}  // namespace parley::testing
