// Sets up parleyd's diagnostic logging. spdlog formats each line and passes it to a StderrLogWriter. Any
// thread may log.
#pragma once

#include <spdlog/logger.h>

#include <cstdint>
#include <memory>
#include <string>

#include "parleyd/stderr_log_writer.h"

namespace parley::parleyd {

// Installs the default logger. The constructor starts a thread, which must inherit the signal mask that
// prepare_process() sets. main() therefore creates this object after that call. It also creates this object
// before anything else that has threads, so that the logger is installed before those threads log.
class LoggingScope {
 public:
  LoggingScope();
  // Waits up to two seconds for queued lines to be written.
  ~LoggingScope();
  LoggingScope(const LoggingScope&) = delete;
  LoggingScope& operator=(const LoggingScope&) = delete;

 private:
  const std::shared_ptr<StderrLogWriter> writer_;
};

[[nodiscard]] std::shared_ptr<StderrLogWriter> make_log_writer(int file);

// Returns a logger that does not block its callers. The exception is a critical line, which waits up to two
// seconds to be written, because the process stops afterwards.
[[nodiscard]] std::shared_ptr<spdlog::logger> make_logger(std::shared_ptr<StderrLogWriter> writer);

}  // namespace parley::parleyd
