// Lets a test check what the code under test logs.
#pragma once

#include <spdlog/sinks/ringbuffer_sink.h>
#include <spdlog/spdlog.h>

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

namespace parley::testing {

// Replaces the default logger for as long as this object exists. No other thread may log while the object is
// created or destroyed.
class CapturedLog {
 public:
  CapturedLog() { spdlog::set_default_logger(std::make_shared<spdlog::logger>("test", sink_)); }
  ~CapturedLog() { spdlog::set_default_logger(previous_logger_); }
  CapturedLog(const CapturedLog&) = delete;
  CapturedLog& operator=(const CapturedLog&) = delete;

  // Returns the most recent lines, in the order in which they were logged.
  [[nodiscard]] std::vector<std::string> lines() const { return sink_->last_formatted(); }

 private:
  static constexpr std::size_t kMaxLines = 100;

  std::shared_ptr<spdlog::logger> previous_logger_ = spdlog::default_logger();
  std::shared_ptr<spdlog::sinks::ringbuffer_sink_mt> sink_ =
      std::make_shared<spdlog::sinks::ringbuffer_sink_mt>(kMaxLines);
};

}  // namespace parley::testing
