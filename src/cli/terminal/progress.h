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
  // The line first appears after one second, in the form "`text` ... 3 s".
  explicit Progress(std::string what, SignalRules rules = {});
  ~Progress();  // Calls end().
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  void set(std::string what);
  // Prints a line to standard error, above the status line.
  void say(const std::string& line);
  // Clears the status line and calls `print`. Because printing can block, a signal that arrives before or
  // during the call terminates the process at once.
  void above(const std::function<void()>& print);
  [[nodiscard]] const Interruption& interruption() const { return *interruption_; }
  // Removes the status line permanently and restores the previous signal handling. Call before printing the
  // result.
  void end();

 private:
  void draw(long seconds);
  void clear();

  // Declared first, so that signals are blocked before any thread starts. Reset by end().
  std::optional<Interruption> interruption_;
  const bool on_terminal_;
  std::mutex mutex_;
  std::string what_;
  bool drawn_ = false;
  std::condition_variable_any changed_;
  std::jthread thread_;
};

// Formats a status line such as "sending ... 3 s", shortened to fit into one row. A line that wrapped could
// not be erased completely.
[[nodiscard]] std::string progress_row(std::string_view what, long seconds, std::size_t columns);

}  // namespace parley::cli
