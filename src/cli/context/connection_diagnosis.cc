#include "cli/context/connection_diagnosis.h"

#include <fmt/format.h>

#include <chrono>
#include <future>
#include <set>

#include "base/net/host_resolver.h"
#include "cli/context/web_app_probe.h"
#include "tls/blocking_connection.h"

namespace parley::cli {
namespace {

constexpr std::chrono::milliseconds kNamePatience{1'000};
constexpr std::chrono::milliseconds kPagePatience{2'000};
constexpr std::chrono::milliseconds kConnectPatience{500};

// Tries a TLS handshake with the server, because gRPC does not report why a handshake failed. Returns a
// description of the problem, or an empty string if TLS is not the cause.
std::string trouble_with_tls(const base::Address& server, const std::optional<tls::Trust>& trust) {
  const auto context = trust ? tls::Context::believing(*trust) : tls::Context::looking();
  auto line = tls::Line::connect(server, std::chrono::steady_clock::now() + kPagePatience, kConnectPatience);
  const auto secured = line ? line->secure(context, server.host) : std::unexpected(line.error());
  const std::string name = base::to_string(server);
  if (!trust || secured) {
    return !trust && secured
               ? name + " speaks TLS: add --tls, or --authority with the cluster's authority.crt"
               : "";
  }
  switch (secured.error().kind) {
    case tls::Failure::Kind::gone:
      return {};
    case tls::Failure::Kind::not_tls:
      return name + " does not speak TLS; --tls=false talks to it in clear";
    case tls::Failure::Kind::unknown_authority:
      return name + ": " + secured.error().why +
             "; log in with --authority and that authority's file (the cluster's is authority.crt), or for a "
             "public one with --servers and --tls";
    default:
      return name + ": " + secured.error().why;
  }
}

}  // namespace

std::string explain_no_answer(const std::string& message, const std::vector<base::Address>& servers,
                              const std::optional<tls::Trust>& trust) {
  base::HostFinder hosts;
  for (const base::Address& server : servers) {
    // Start all lookups now, so that they run in parallel.
    [[maybe_unused]] const auto begun = hosts.find(server.host);
  }
  std::set<std::string> lost;
  std::vector<base::Address> known;
  std::vector<base::WebAddress> pages;
  const auto deadline = std::chrono::steady_clock::now() + kNamePatience;
  for (const base::Address& server : servers) {
    if (const auto found = hosts.find(server.host, deadline)) {
      known.push_back(server);
      pages.push_back({.scheme = base::WebScheme::http, .at = {.host = found->front(), .port = server.port}});
    } else {
      lost.insert(server.host);
    }
  }
  std::vector<std::string> found;
  for (const std::string& host : lost) {
    found.push_back(fmt::format("the host name {} cannot be resolved", host));
  }
  std::vector<std::future<std::string>> handshakes;
  for (const base::Address& server : known) {
    handshakes.push_back(std::async(std::launch::async, trouble_with_tls, server, trust));
  }
  if (const auto page = trust ? std::nullopt : find_page(pages, kPagePatience, kConnectPatience)) {
    found.push_back(fmt::format("{} serves the page; clients use another port (default 7700)",
                                base::to_string(known[*page])));
  }
  for (auto& handshake : handshakes) {
    if (std::string trouble = handshake.get(); !trouble.empty()) {
      found.push_back(std::move(trouble));
      break;
    }
  }
  if (found.empty()) {
    return message;
  }
  const std::string why = fmt::format("{}", fmt::join(found, "; "));
  return servers.size() == 1 ? why : message + "; " + why;
}

}  // namespace parley::cli
