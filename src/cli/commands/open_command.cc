// The `open` command: finds a running node and opens its web app in the browser.
#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "base/net/web_address.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/context/web_app_probe.h"
#include "cli/process/open_browser.h"

namespace parley::cli {
namespace {

constexpr std::chrono::milliseconds kOpenStatusTimeout{3'000};
constexpr std::chrono::milliseconds kWebAppProbeTimeout{3'000};
// The ports on which parleyd and local clusters serve the web app by default.
constexpr std::uint16_t kFirstPort = 8080;
constexpr std::uint16_t kLastPort = 8088;

struct OpenOptions {
  std::vector<std::string> http;
  bool print_only = false;
};

void add_unique(std::vector<base::WebAddress>& candidates, const base::WebAddress& address) {
  if (std::ranges::find(candidates, address) == candidates.end()) {
    candidates.push_back(address);
  }
}

// Returns the web app addresses from the cluster's status. Returns none if there is no session or the call
// fails.
std::vector<base::WebAddress> advertised_web_addresses(CliContext& context) {
  std::vector<base::WebAddress> addresses;
  if (context.profile().token.empty()) {
    return addresses;
  }
  Progress progress("waiting for a response");
  client::CallOptions call = context.call_options(progress);
  call.timeout = std::min(context.timeout(), kOpenStatusTimeout);
  const auto status = context.client().get_status({}, call);
  if (!status) {
    return addresses;
  }
  // List the responding node first, because it is known to run. Healthy nodes follow, and then the rest.
  for (const int wanted : {0, 1, 2}) {
    for (const v1::Node& node : status->nodes()) {
      const int rank = node.id() == status->node_id() ? 0 : node.healthy() ? 1 : 2;
      if (const auto address = base::parse_web_address(node.http_addr()); address && rank == wanted) {
        add_unique(addresses, *address);
      }
    }
  }
  return addresses;
}

// Guesses web app addresses: the default ports on the hosts of the known servers. This is the fallback when
// the cluster's status cannot be read, for example without a session, or when none of its addresses works.
std::vector<base::WebAddress> default_web_addresses(const CliContext& context) {
  std::vector<base::WebAddress> addresses;
  const auto scheme = context.client_options().tls ? base::WebScheme::https : base::WebScheme::http;
  for (std::uint16_t port = kFirstPort; port <= kLastPort; ++port) {
    for (const std::string& server : context.servers()) {
      if (const auto address = base::parse_address(server)) {
        add_unique(addresses, {.scheme = scheme, .host_port = {address->host, port}});
      }
    }
  }
  return addresses;
}

ExitCode open_web_app(CliContext& context, const OpenOptions& options) {
  std::vector<base::WebAddress> candidates;
  for (const std::string& text : options.http) {
    if (const auto address = base::parse_web_address(text)) {
      add_unique(candidates, *address);
    }
  }
  if (candidates.empty()) {
    candidates = advertised_web_addresses(context);
    if (context.interrupt_signal() != 0) {
      return ExitCode::unavailable;
    }
  }
  const auto limit = std::min(context.timeout(), kWebAppProbeTimeout);
  auto found = find_web_app(candidates, limit, limit);
  if (!found && options.http.empty()) {
    candidates = default_web_addresses(context);
    found = find_web_app(candidates, limit, limit);
  }
  if (!found) {
    std::string tried;
    for (const base::WebAddress& candidate : candidates) {
      tried += (tried.empty() ? "" : ", ") + base::to_string(candidate);
    }
    const std::string message = "no node serves the web app at " + tried;
    const std::string hint =
        "start a node (parleyd, or parley demo), or specify its address with --http HOST:PORT";
    if (context.json()) {
      print_error(base::refused(base::Code::unavailable, "NO_PAGE", message + "; " + hint), true);
    } else {
      print_diagnostic(message);
      print_diagnostic(hint);
    }
    return ExitCode::unavailable;
  }
  const std::string url = base::url_of(candidates[*found]);
  print_line(context.json() ? fmt::format(R"({{"url":{}}})", json_string(url)) : url);
  if (!options.print_only && !context.json() && !open_in_browser(url)) {
    print_diagnostic("cannot start a browser (no display, or xdg-open failed); open the address yourself");
  }
  return ExitCode::done;
}

}  // namespace

void add_open_command(Command& program) {
  const auto options = std::make_shared<OpenOptions>();
  Command& command = add_command(program, "open", "Open the web app in a browser; no login is needed",
                                 "parley open\n  parley open --print");
  command.options = {{.name = "--http",
                      .value_name = "HOST:PORT|URL,...",
                      .help = "The web app addresses to try (default: those that the cluster reports, or "
                              "ports 8080 to 8088 on the servers' hosts)",
                      .parse = web_addresses_into(options->http),
                      .is_repeatable = true},
                     {.name = "--print",
                      .value_name = {},
                      .help = "Print the address instead of opening it",
                      .parse = flag_into(options->print_only)}};
  set_handler(command, [options](CliContext& context) { return open_web_app(context, *options); });
}

}  // namespace parley::cli
