// Connects an operator's command to the admin socket of the node on this machine.
#pragma once

#include <expected>
#include <string>

#include "cli/args/command.h"
#include "cli/context/cli_context.h"
#include "client/admin_client.h"

namespace parley::cli {

// Returns the --data option, which names the node's data folder.
[[nodiscard]] Option data_option(std::string& into);
// Returns the local node's data folder, which is the first of these that applies:
// - `data`, the value of --data, if it is not empty;
// - ./parley-data, if that folder exists;
// - the result of find_installed_data_folder(), if it is not empty;
// - ./parley-data, although that folder does not exist.
[[nodiscard]] std::string local_data_folder(const std::string& data);
// Connects to the node in local_data_folder(). On failure, prints the error and returns the exit code.
[[nodiscard]] std::expected<client::AdminClient, ExitCode> connect_to_local_node(const CliContext& context,
                                                                                 const std::string& data);

}  // namespace parley::cli
