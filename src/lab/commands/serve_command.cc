// `parley-lab serve`: runs one replica as a process.
#include <arpa/inet.h>
#include <fmt/chrono.h>
#include <fmt/format.h>

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "args/value_parsers.h"
#include "base/text/trim_and_split.h"
#include "lab/commands/common_options.h"
#include "lab/commands/console.h"
#include "lab/commands/subcommand.h"
#include "lab/net/tcp_server.h"

namespace parley::lab {
namespace {

constexpr std::string_view kProtocolThatAcceptsJoins = "write-to-all";

constexpr std::string_view kServeFooter =
    R"(This server is for teaching. Its connections have no encryption, anyone who can reach its port can read and
change the chat, and the simple protocols lose messages by design. Do not use real passwords.

Examples:
  parley-lab serve --protocol bully --id 1
  parley-lab serve --protocol bully --id 1 --servers 1=ada:7601,2=ben:7601,3=cleo:7601 --listen 0.0.0.0
  parley-lab serve --protocol write-to-all --id 4 --join 127.0.0.1:7601)";

struct ServeOptions {
  const Protocol* protocol = nullptr;
  std::uint32_t id = 0;
  ServerList servers = default_servers();
  std::optional<base::Address> join;
  std::optional<base::Address> address;
  std::string listen_host;
  std::string data_folder;
  Duration call_timeout = kCallTimeout;
};

bool is_ip_address(const std::string& host) {
  in6_addr parsed{};
  return ::inet_pton(AF_INET, host.c_str(), &parsed) == 1 ||
         ::inet_pton(AF_INET6, host.c_str(), &parsed) == 1;
}

args::ValueParser ip_address_into(std::string& into) {
  return [&into](const std::string& value) -> args::ParseStatus {
    into = base::trimmed(value);
    if (!is_ip_address(into)) {
      return std::unexpected(
          fmt::format("\"{}\" is not an IP address; give one without a port, such as 0.0.0.0", value));
    }
    return {};
  };
}

args::ValueParser server_address_into(std::optional<base::Address>& into) {
  return [&into](const std::string& value) -> args::ParseStatus {
    const auto servers = parse_server_list(value);
    if (!servers || servers->size() != 1) {
      return std::unexpected(servers ? "give only one address" : servers.error());
    }
    into = servers->begin()->second;
    return {};
  };
}

std::expected<ServerList, std::string> configured_servers(const ServeOptions& options) {
  const ServerId self(options.id);
  if (!options.join) {
    if (!options.servers.contains(self)) {
      return std::unexpected(fmt::format("server {} is not among the servers {}; correct --id or --servers",
                                         options.id, format_server_list(options.servers)));
    }
    return options.servers;
  }
  if (options.protocol->name != kProtocolThatAcceptsJoins) {
    return std::unexpected(
        fmt::format("--join needs --protocol {}, because the lab's {} has a fixed set of servers",
                    kProtocolThatAcceptsJoins, options.protocol->name));
  }
  const base::Address address = options.address.value_or(default_address(self));
  if (address.is_loopback() && !options.join->is_loopback()) {
    return std::unexpected(fmt::format(
        "servers on other machines cannot reach {}; give this machine's address with --address HOST:PORT",
        base::to_string(address)));
  }
  return ServerList{{self, address}};
}

// The server accepts connections from other machines only if the user has asked for that with --listen.
std::expected<base::Address, std::string> listen_address(const ServeOptions& options, base::Address own) {
  if (!options.listen_host.empty()) {
    own.host = options.listen_host;
  } else if (!own.is_loopback()) {
    return std::unexpected(fmt::format(
        "server {} has the address {}, but listens only on loopback by default; add --listen 0.0.0.0 to "
        "accept unencrypted connections from other machines",
        options.id, base::to_string(own)));
  } else if (!is_ip_address(own.host)) {
    own.host = "127.0.0.1";
  }
  return own;
}

void log_with_time(std::string_view text) {
  const auto now = std::chrono::system_clock::now();
  const auto milliseconds =
      std::chrono::duration_cast<Duration>(now.time_since_epoch() % std::chrono::seconds(1));
  print_line(fmt::format("{:%H:%M:%S}.{:03} {}", fmt::localtime(std::chrono::system_clock::to_time_t(now)),
                         milliseconds.count(), text));
}

CommandResult run_serve(const ServeOptions& options) {
  const auto servers = configured_servers(options);
  if (!servers) {
    return std::unexpected(servers.error());
  }
  const auto listen = listen_address(options, servers->at(ServerId(options.id)));
  if (!listen) {
    return std::unexpected(listen.error());
  }
  const std::string data_folder =
      options.data_folder.empty() ? fmt::format("parley-lab-data/{}-{}", options.protocol->name, options.id)
                                  : options.data_folder;
  const auto print_ready_line = [&] {
    print_line("This server is for teaching. It has no encryption, so do not use real passwords.");
    print_line(fmt::format("Server {} of {} is ready on {}, with its data in {}.", options.id,
                           options.protocol->name, base::to_string(*listen), data_folder));
  };
  const auto served = run_tcp_server(*options.protocol, {.self = ServerId(options.id),
                                                         .servers = *servers,
                                                         .join = options.join,
                                                         .listen = *listen,
                                                         .data_folder = data_folder,
                                                         .call_timeout = options.call_timeout,
                                                         .on_listening = print_ready_line,
                                                         .log = log_with_time});
  if (!served) {
    return std::unexpected(served.error());
  }
  return ExitCode::done;
}

}  // namespace

args::Command serve_command() {
  const auto options = std::make_shared<ServeOptions>();
  return {
      .name = "serve",
      .help = "Run one server of a protocol as a real process, until Ctrl-C",
      .footer = std::string(kServeFooter),
      .options = {protocol_option(options->protocol),
                  {.name = "--id",
                   .value_name = "N",
                   .help = fmt::format("This server's id, from 1 to {} (required)", kMaxServerId),
                   .parse = args::integer_into(options->id, 1, kMaxServerId),
                   .is_required = true},
                  servers_option(options->servers),
                  {.name = "--data",
                   .value_name = "DIR",
                   .help = "The folder for the server's database (default: parley-lab-data/PROTOCOL-ID)",
                   .parse = args::path_into(options->data_folder)},
                  {.name = "--listen",
                   .value_name = "IP",
                   .help = "Listen on this address; 0.0.0.0 admits other machines (default: only loopback)",
                   .parse = ip_address_into(options->listen_host)},
                  {.name = "--join",
                   .value_name = "HOST:PORT",
                   .help =
                       "Join the write-to-all cluster of this running server, instead of giving --servers",
                   .parse = server_address_into(options->join),
                   .excludes = "--servers"},
                  {.name = "--address",
                   .value_name = "HOST:PORT",
                   .help =
                       "With --join, the address of this server (default: 127.0.0.1 with the port 7600 + id)",
                   .parse = server_address_into(options->address),
                   .needs = "--join"},
                  call_timeout_option(options->call_timeout)},
      .handler = CommandHandler([options] { return run_serve(*options); })};
}

}  // namespace parley::lab
