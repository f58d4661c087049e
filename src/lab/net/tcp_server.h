// Runs one replica of a protocol as a server on a TCP port, on the calling thread.
#pragma once

#include <expected>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/net/address.h"
#include "lab/net/server_list.h"
#include "lab/protocol/protocol.h"

namespace parley::lab {

struct ServerSettings {
  ServerId self;
  ServerList servers;  // Includes `self`.
  // If set, this server joins the cluster of the running server at this address. The list of the other
  // servers then does not come from `servers`. This server fetches the list from that cluster, or reads it
  // from the data folder after a restart.
  std::optional<base::Address> join;
  base::Address listen;  // The address to listen on. Its host must be an IP address, not a name.
  std::filesystem::path data_folder;
  Duration call_timeout = kCallTimeout;

  std::function<void()> on_listening;
  // Receives the server's log lines. A line may quote what another process sent, so escape it before
  // printing.
  std::function<void(std::string_view text)> log;
};

// Serves until the process receives SIGINT or SIGTERM. If the server cannot start, returns a message for the
// user.
[[nodiscard]] std::expected<void, std::string> run_tcp_server(const Protocol& protocol,
                                                              const ServerSettings& settings);

}  // namespace parley::lab
