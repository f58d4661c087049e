// Progress shows a status line during a long operation, and lets signals interrupt the operation through an
// InterruptHandler. The line is drawn only if standard error is a terminal.
//
// An internal thread redraws the line once a second. set_text(), print_notice() and print_above() are
// thread-safe.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>

#include "cli/process/interrupt_handler.h"

namespace parley::cli {

class Progress {
 public:
  // The status line first appears after one second, in the form "`text` ... 3 s".
  explicit Progress(std::string text, InterruptOptions options = {});
  ~Progress();  // Calls end().
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  void set_text(std::string text);
  // Prints a line to standard error, above the status line.
  void print_notice(const std::string& line);
  // Clears the status line and calls `print`. A signal that arrives before or during the call terminates the
  // process at once, so that the user can interrupt the program even if printing blocks.
  void print_above(const std::function<void()>& print);
  [[nodiscard]] const InterruptHandler& interrupt_handler() const { return *interrupt_handler_; }
  // Removes the status line permanently and restores the previous signal handling. Call before printing the
  // result.
  void end();

 private:
  void draw(long seconds);
  void clear();

  // Declared first, because its constructor blocks signals, which must happen before any thread starts. end()
  // destroys the handler.
  std::optional<InterruptHandler> interrupt_handler_;
  const bool on_terminal_;
  std::mutex mutex_;
  std::string text_;
  bool drawn_ = false;
  std::condition_variable_any timer_;
  std::jthread thread_;
};

// Formats a status line such as "sending ... 3 s", shortened to fit into one row. A longer line would wrap,
// and Progress would then be unable to erase all of it. If `text` ends with a clause such as "; retrying",
// the shortened line keeps that clause, provided that the clause fits.
[[nodiscard]] std::string format_progress_line(std::string_view text, long seconds, std::size_t columns);

}  // namespace parley::cli
