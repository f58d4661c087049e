// The types with which `parley` describes its commands, including the type of the handler that implements a
// command.
#pragma once

#include <any>
#include <functional>
#include <utility>

#include "args/command.h"
#include "cli/process/exit_code.h"

namespace parley::cli {

class CliContext;

using args::Argument;
using args::Arity;
using args::Command;
using args::Option;
using args::ParseStatus;
using args::ValueParser;

using CommandHandler = std::function<ExitCode(CliContext&)>;

inline void set_handler(Command& command, CommandHandler handler) { command.handler = std::move(handler); }

// Returns the command's handler, which must have been set with set_handler().
[[nodiscard]] inline const CommandHandler& handler_of(const Command& command) {
  return std::any_cast<const CommandHandler&>(command.handler);
}

}  // namespace parley::cli
