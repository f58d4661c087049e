// The text of --help. Scripts parse this text to generate the man pages, the shell completions and the
// reference pages, so those scripts depend on the text's layout.
#pragma once

#include <string>

#include "args/command.h"

namespace parley::args {

// Returns, for example, "parley cluster status".
[[nodiscard]] std::string full_command_name(const CommandPath& path);
[[nodiscard]] std::string format_help(const CommandPath& path);

}  // namespace parley::args
