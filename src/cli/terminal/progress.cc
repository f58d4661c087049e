#include "cli/terminal/progress.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <utility>

#include "base/text/terminal_escaping.h"

namespace parley::cli {
namespace {

std::size_t columns() {
  winsize size{};
  return ::ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : 80;
}

}  // namespace

std::string format_progress_line(std::string_view text, long seconds, std::size_t columns) {
  const std::string time = " ... " + std::to_string(seconds) + " s";
  const std::size_t width = columns > time.size() ? columns - time.size() - 1 : 0;
  const std::string_view fitting = base::utf8_prefix(text, width);
  if (const auto last_clause = text.rfind("; ");
      fitting.size() < text.size() && last_clause != std::string_view::npos) {
    const std::string ending = "..." + std::string(text.substr(last_clause));
    if (ending.size() < width) {
      return std::string(base::utf8_prefix(text, width - ending.size())) + ending + time;
    }
  }
  return std::string(fitting) + time;
}

Progress::Progress(std::string text, InterruptOptions options)
    : interrupt_handler_(std::in_place, options),
      on_terminal_(::isatty(STDERR_FILENO) == 1),
      text_(std::move(text)) {
  if (!on_terminal_) {
    return;
  }
  thread_ = std::jthread([this](const std::stop_token& stop) {
    std::unique_lock lock(mutex_);
    for (long seconds = 1; !stop.stop_requested(); ++seconds) {
      timer_.wait_for(lock, stop, std::chrono::seconds(1), [] { return false; });
      if (!stop.stop_requested()) {
        draw(seconds);
      }
    }
  });
}

Progress::~Progress() { end(); }

void Progress::end() {
  if (thread_.joinable()) {
    thread_.request_stop();
    thread_.join();
  }
  clear();
  interrupt_handler_.reset();
}

void Progress::set_text(std::string text) {
  const std::scoped_lock lock(mutex_);
  text_ = std::move(text);
}

void Progress::print_notice(const std::string& line) {
  const std::scoped_lock lock(mutex_);
  clear();
  std::fprintf(stderr, "%s\n", line.c_str());
  std::fflush(stderr);
}

void Progress::print_above(const std::function<void()>& print) {
  const std::scoped_lock lock(mutex_);
  clear();
  interrupt_handler_->set_terminate_on_signal(true);
  print();
  interrupt_handler_->set_terminate_on_signal(false);
}

void Progress::draw(long seconds) {
  const std::string line = format_progress_line(text_, seconds, columns());
  std::fprintf(stderr, "\r\x1b[K%s", line.c_str());
  std::fflush(stderr);
  drawn_ = true;
}

void Progress::clear() {
  if (drawn_) {
    std::fputs("\r\x1b[K", stderr);
    std::fflush(stderr);
    drawn_ = false;
  }
}

}  // namespace parley::cli
