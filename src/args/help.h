// The text of --help. The man pages, the shell completions and the reference pages are generated from this
// text, so their scripts depend on its layout.
#pragma once

#include <string>

#include "args/command.h"

namespace parley::args {

// Returns, for example, "parley cluster status".
[[nodiscard]] std::string full_command_name(const CommandPath& path);
[[nodiscard]] std::string format_help(const CommandPath& path);

}  // namespace parley::args
