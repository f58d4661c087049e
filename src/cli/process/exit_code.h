// The exit codes of `parley`, on which scripts may rely (see docs/cli.md). Some codes mean that the command
// had no effect. In a command with several steps, that holds only for the step that failed: earlier steps may
// have taken effect.
#pragma once

#include <cstdint>
#include <string>

#include "base/error.h"

namespace parley::cli {

enum class ExitCode : std::uint8_t {
  done = 0,
  refused = 1,  // The command was refused and had no effect, or a check found a problem.
  // The command line is wrong, or the environment is unsuitable (for example, there is no terminal). If the
  // command's request to the cluster succeeded nevertheless, the error message says so.
  usage = 2,
  unavailable = 3,  // The command had no effect, and may succeed later.
  unknown = 4,      // The write may or may not have taken effect.
};

// Returns an error about the command line or the local environment, rather than one from a node.
[[nodiscard]] base::Error usage_error(std::string message);

// Returns the exit code for a usage error, a failed read or a refused write. Do not use this for a write
// whose outcome is unknown, which must exit with ExitCode::unknown.
[[nodiscard]] ExitCode exit_code_of(const base::Error& error);

}  // namespace parley::cli
