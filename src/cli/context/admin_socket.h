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
// Returns the local node's data folder. `data` is the value of --data, which may be empty.
[[nodiscard]] std::string local_data_folder(const std::string& data);
// `data` is the node's data folder; empty means parleyd's default. On failure, prints the error and returns
// the exit code.
[[nodiscard]] std::expected<client::AdminClient, ExitCode> connect_to_local_node(const CliContext& context,
                                                                                 const std::string& data);

}  // namespace parley::cli
