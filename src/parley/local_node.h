// The node on this machine, for the commands of an operator. Owned by: nobody. The main thread.
#pragma once

#include <expected>
#include <string>

#include "client/admin.h"
#include "parley/command_line.h"
#include "parley/session.h"

namespace parley::cli {

[[nodiscard]] Option data_option(std::string& into);
// `data`: empty is parleyd's default. An error has been told.
[[nodiscard]] std::expected<client::Admin, ExitCode> connect_to_local_node(const Session& session,
                                                                           const std::string& data);

}  // namespace parley::cli
