// Declarations that the sub-commands of parley-lab share. Each sub-command has its own file in this folder.
// That file describes the sub-command's options, and uses the lab's libraries to do the work.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <string>

#include "args/command.h"

namespace parley::lab {

// docs/lab/classroom.md lists the client's exit codes, which mean the same as those of `parley`.
enum class ExitCode : std::uint8_t {
  done = 0,
  failed = 1,  // The chat refused a request, or a check found a violation.
  usage = 2,   // A flag, a file, a folder or an address is unusable.
  unavailable = 3,
  outcome_unknown = 4
};

// The result of a sub-command: its exit code or an error message. The program prints such a message, and then
// exits with ExitCode::usage.
using CommandResult = std::expected<ExitCode, std::string>;
// The type of each sub-command's args::Command::handler.
using CommandHandler = std::function<CommandResult()>;

[[nodiscard]] args::Command page_command();
[[nodiscard]] args::Command compare_command();
[[nodiscard]] args::Command search_command();
[[nodiscard]] args::Command replay_command();
[[nodiscard]] args::Command check_raft_command();
[[nodiscard]] args::Command serve_command();
[[nodiscard]] args::Command client_command();

}  // namespace parley::lab
