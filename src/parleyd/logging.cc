#include "parleyd/logging.h"

#include <fmt/format.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/sink.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <chrono>
#include <mutex>
#include <string_view>
#include <utility>

#include "parleyd/systemd.h"

namespace parley::parleyd {
namespace {

constexpr auto kFlushTimeout = std::chrono::milliseconds(2'000);
constexpr std::string_view kLoggerName = "parleyd";

// Prefixes each line with its syslog priority, which the systemd journal uses for colouring and filtering.
class JournalFormatter final : public spdlog::formatter {
 public:
  void format(const spdlog::details::log_msg& message, spdlog::memory_buf_t& line) override {
    constexpr std::string_view kSyslogPriorityByLevel = "7764326";
    fmt::format_to(std::back_inserter(line), "<{}>{}\n",
                   kSyslogPriorityByLevel.at(static_cast<std::size_t>(message.level)), message.payload);
  }
  [[nodiscard]] std::unique_ptr<spdlog::formatter> clone() const override {
    return std::make_unique<JournalFormatter>();
  }
};

std::unique_ptr<spdlog::formatter> make_formatter() {
  if (is_journal(STDERR_FILENO)) {
    return std::make_unique<JournalFormatter>();
  }
  return std::make_unique<spdlog::pattern_formatter>("%Y-%m-%d %H:%M:%S.%e %-7l %v");
}

std::string format_line(spdlog::formatter& formatter, const spdlog::details::log_msg& message) {
  spdlog::memory_buf_t line;
  formatter.format(message, line);
  return {line.data(), line.size()};
}

std::string dropped_lines_message(std::uint64_t dropped) {
  return dropped == 1 ? "1 log line was dropped because standard error was blocked or failing"
                      : fmt::format("{} log lines were dropped because standard error was blocked or failing",
                                    dropped);
}

// The spdlog sink that feeds the writer. Its mutex guards the formatter.
class LogSink final : public spdlog::sinks::sink {
 public:
  explicit LogSink(std::shared_ptr<StderrLogWriter> writer)
      : writer_(std::move(writer)), formatter_(make_formatter()) {}

  void log(const spdlog::details::log_msg& message) override {
    spdlog::memory_buf_t line;
    const std::scoped_lock lock(mutex_);
    formatter_->format(message, line);
    writer_->push({line.data(), line.size()});
  }

  void flush() override { static_cast<void>(writer_->wait_until_written(kFlushTimeout)); }

  void set_pattern(const std::string& pattern) override {
    set_formatter(std::make_unique<spdlog::pattern_formatter>(pattern));
  }
  void set_formatter(std::unique_ptr<spdlog::formatter> formatter) override {
    const std::scoped_lock lock(mutex_);
    formatter_ = std::move(formatter);
  }

 private:
  const std::shared_ptr<StderrLogWriter> writer_;
  std::mutex mutex_;
  std::unique_ptr<spdlog::formatter> formatter_;
};

}  // namespace

std::shared_ptr<StderrLogWriter> make_log_writer(int file) {
  // The callback owns a separate formatter, because the writer thread may outlive the logger.
  auto format_dropped_line = [formatter = std::shared_ptr(make_formatter())](std::uint64_t dropped) {
    return format_line(*formatter, {kLoggerName, spdlog::level::warn, dropped_lines_message(dropped)});
  };
  return std::make_shared<StderrLogWriter>(
      StderrLogWriterOptions{.file = file, .format_dropped_line = std::move(format_dropped_line)});
}

std::shared_ptr<spdlog::logger> make_logger(std::shared_ptr<StderrLogWriter> writer) {
  auto logger = std::make_shared<spdlog::logger>(std::string(kLoggerName), std::make_shared<LogSink>(writer));
  logger->flush_on(spdlog::level::critical);
  // Handles a line that cannot be formatted. spdlog's default handler writes directly to stderr, which can
  // block.
  logger->set_error_handler([writer = std::move(writer)](const std::string& reason) {
    writer->push("cannot format a log line: " + reason + "\n");
  });
  return logger;
}

LoggingScope::LoggingScope() : writer_(make_log_writer(STDERR_FILENO)) {
  spdlog::set_default_logger(make_logger(writer_));
}

LoggingScope::~LoggingScope() { writer_->stop(kFlushTimeout); }

}  // namespace parley::parleyd
