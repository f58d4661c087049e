// Reporter is how the steps of `parley setup` show their progress and notice Ctrl-C. Used only on the main
// thread.
#pragma once

#include <chrono>
#include <functional>
#include <stop_token>
#include <string>
#include <thread>

#include "cli/setup/plan.h"

namespace parley::cli::setup {

struct Reporter {
  // Prints a line that announces the next step of the setup.
  std::function<void(const std::string&)> begin_step;
  std::function<void(const Warning&)> warn;
  std::stop_token stop;

  [[nodiscard]] base::Result<void> check_not_interrupted() const {
    if (stop.stop_requested()) {
      return std::unexpected(base::refused(base::Code::cancelled, "INTERRUPTED", "interrupted"));
    }
    return {};
  }
};

// Calls `is_done` every 50 ms until it returns true. Returns false if `limit` passes or a stop is requested.
[[nodiscard]] inline bool poll_until(const std::function<bool()>& is_done, std::chrono::seconds limit,
                                     const std::stop_token& stop) {
  const auto deadline = std::chrono::steady_clock::now() + limit;
  while (!is_done()) {
    if (stop.stop_requested() || std::chrono::steady_clock::now() >= deadline) {
      return false;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
  return true;
}

}  // namespace parley::cli::setup
