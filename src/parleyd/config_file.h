// Reads parleyd's configuration file. The file is in TOML, and its keys are the names of the flags.
#pragma once

#include <expected>
#include <string>

#include "parleyd/command_line.h"

namespace parley::parleyd {

// An error names the file, the line if known, and the problem. A file that sets nothing is also an error,
// because a failed copy may have left it empty. The node would otherwise run with the default settings, and
// could bootstrap a single-node cluster.
[[nodiscard]] std::expected<Settings, std::string> read_config_file(const std::string& path);

}  // namespace parley::parleyd
