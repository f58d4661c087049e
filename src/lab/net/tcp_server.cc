#include "lab/net/tcp_server.h"

#include <fmt/format.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <csignal>
#include <memory>
#include <utility>

#include "lab/net/cluster_discovery.h"
#include "lab/net/data_folder.h"
#include "lab/net/request_listener.h"
#include "lab/net/tcp_environment.h"

namespace parley::lab {
namespace {

// Returns the servers of the cluster that this server joins or has joined, including this server.
std::expected<ServerList, std::string> servers_after_joining(const Protocol& protocol,
                                                             const ServerSettings& settings,
                                                             const DataFolder& folder) {
  auto servers = folder.joined_servers();
  if (servers && servers->empty()) {
    servers = discover_servers(*settings.join, protocol.name);
  }
  if (!servers) {
    return servers;
  }
  const base::Address& own_address = settings.servers.at(settings.self);
  const base::Address& listed = servers->try_emplace(settings.self, own_address).first->second;
  if (listed != own_address) {
    return std::unexpected(fmt::format("the cluster already has a server {} at {}; choose another --id",
                                       settings.self.value(), base::to_string(listed)));
  }
  // Formatting and parsing the list validates it: the parser rejects two servers with the same address.
  return parse_server_list(format_server_list(*servers));
}

std::expected<ServerList, std::string> initial_servers(const Protocol& protocol,
                                                       const ServerSettings& settings,
                                                       const DataFolder& folder) {
  if (!settings.join) {
    return settings.servers;
  }
  auto servers = servers_after_joining(protocol, settings, folder);
  if (!servers) {
    return std::unexpected(
        fmt::format("cannot join {}: {}", base::to_string(*settings.join), servers.error()));
  }
  return servers;
}

TcpSettings tcp_settings_of(const Protocol& protocol, const ServerSettings& settings, ServerList servers) {
  return {.protocol = std::string(protocol.name),
          .servers = std::move(servers),
          .call_timeout = settings.call_timeout,
          .on_note =
              [&settings](std::string_view phrase) {
                settings.log(fmt::format("server {} {}", settings.self.value(), phrase));
              },
          .on_problem = settings.log};
}

}  // namespace

std::expected<void, std::string> run_tcp_server(const Protocol& protocol, const ServerSettings& settings) {
  const auto folder = DataFolder::open(settings.data_folder, protocol.name, settings.self);
  if (!folder) {
    return std::unexpected(folder.error());
  }
  const auto servers = initial_servers(protocol, settings, *folder);
  if (!servers) {
    return std::unexpected(servers.error());
  }

  boost::asio::io_context io;
  TcpEnvironment environment(io, tcp_settings_of(protocol, settings, *servers));
  const std::unique_ptr<Replica> replica =
      protocol.make_replica({.self = settings.self,
                             .servers = environment.server_ids(),
                             .environment = environment,
                             .database = folder->database(),
                             .address = base::to_string(servers->at(settings.self))});
  RequestListener listener(
      io, {.make_greeting =
               [&] { return Greeting{std::string(protocol.name), settings.self, environment.servers()}; },
           .on_request = [&](const Message& request,
                             Responder respond) { replica->handle(request, std::move(respond)); },
           .log = settings.log});
  if (auto listening = listener.listen(settings.listen); !listening) {
    return listening;
  }
  // Store the cluster's addresses only after listening has succeeded. The stored list includes this server's
  // own address, and later starts must use the same one. If listening fails, nothing is stored, so the user
  // can still choose another address.
  if (settings.join) {
    if (auto stored = folder->store_joined_servers(*servers); !stored) {
      return stored;
    }
  }

  boost::asio::signal_set stop_signals(io, SIGINT, SIGTERM);
  stop_signals.async_wait([&io](boost::system::error_code, int) { io.stop(); });
  settings.on_listening();
  replica->start();
  io.run();
  return {};
}

}  // namespace parley::lab
