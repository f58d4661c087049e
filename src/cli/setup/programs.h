// Runs the other programs that `parley setup` needs, such as parleyd and systemctl. Used only on the main
// thread.
#pragma once

#include <stop_token>
#include <string>
#include <vector>

#include "base/error.h"

namespace parley::cli::setup {

// Runs a program and returns its output. If the program fails, returns an error with the program's output as
// the message. A stop request kills the program.
[[nodiscard]] base::Result<std::string> run_program(const std::vector<std::string>& command,
                                                    const std::stop_token& stop = {});

// Returns the last `count` lines of `text`, without the final line break.
[[nodiscard]] std::string last_lines(std::string text, std::size_t count);

}  // namespace parley::cli::setup
