#include "cli/context/connection_diagnosis.h"

#include <fmt/format.h>

#include <chrono>
#include <cstdlib>
#include <future>
#include <set>

#include "base/net/host_resolver.h"
#include "cli/context/web_app_probe.h"
#include "tls/blocking_connection.h"

namespace parley::cli {
namespace {

constexpr std::chrono::milliseconds kResolveTimeout{1'000};
constexpr std::chrono::milliseconds kDiagnosisTimeout{2'000};
constexpr std::chrono::milliseconds kDiagnosisConnectTimeout{500};

// Returns a context that trusts the same CAs as the gRPC connection that has failed.
tls::Context context_like_grpc(const tls::Trust& trust) {
  return trust.authorities_pem.empty() ? tls::Context::for_client_with_system_cas()
                                       : tls::Context::for_client(trust);
}

// Returns a note for a user who has named a CA in one of OpenSSL's environment variables, which gRPC ignores.
std::string note_on_ignored_variable() {
  for (const char* name : {"SSL_CERT_FILE", "SSL_CERT_DIR"}) {
    if (std::getenv(name) != nullptr) {
      return fmt::format(" ({} has no effect on connections to nodes)", name);
    }
  }
  return {};
}

// Tries a TLS handshake with the server, because gRPC does not report why a handshake failed. Returns a
// description of the problem, or an empty string if TLS is not the cause.
std::string diagnose_tls(const base::Address& server, const std::optional<tls::Trust>& trust) {
  const auto context = trust ? context_like_grpc(*trust) : tls::Context::for_unverified_client();
  auto connection = tls::BlockingConnection::connect(
      server, std::chrono::steady_clock::now() + kDiagnosisTimeout, kDiagnosisConnectTimeout);
  const auto secured =
      connection ? connection->start_tls(context, server.host) : std::unexpected(connection.error());
  const std::string name = base::to_string(server);
  if (!trust || secured) {
    return !trust && secured ? name + " uses TLS: add --tls, or --authority with the cluster's authority.crt"
                             : "";
  }
  switch (secured.error().kind) {
    case tls::Failure::Kind::disconnected:
      return {};
    case tls::Failure::Kind::not_tls:
      return name + " does not use TLS; add --tls=false to connect without encryption";
    case tls::Failure::Kind::unknown_ca:
      return name + ": " + secured.error().message + note_on_ignored_variable() +
             "; log in with --authority and the CA's certificate (authority.crt for the cluster's own CA), "
             "or with --servers and --tls for a public CA";
    default:
      return name + ": " + secured.error().message;
  }
}

}  // namespace

std::string explain_connection_failure(const std::string& message, const std::vector<base::Address>& servers,
                                       const std::optional<tls::Trust>& trust) {
  base::HostResolver hosts;
  for (const base::Address& server : servers) {
    // Start all lookups now, so that they run in parallel.
    [[maybe_unused]] const auto begun = hosts.resolve(server.host);
  }
  std::set<std::string> unresolved;
  std::vector<base::Address> resolved;
  std::vector<base::WebAddress> web_addresses;
  std::vector<base::Address> server_of_web_address;
  const auto deadline = std::chrono::steady_clock::now() + kResolveTimeout;
  for (const base::Address& server : servers) {
    if (const auto found = hosts.resolve(server.host, deadline)) {
      resolved.push_back(server);
      for (const std::string& ip : *found) {
        web_addresses.push_back(
            {.scheme = base::WebScheme::http, .host_port = {.host = ip, .port = server.port}});
        server_of_web_address.push_back(server);
      }
    } else {
      unresolved.insert(server.host);
    }
  }
  std::vector<std::string> found;
  for (const std::string& host : unresolved) {
    found.push_back(fmt::format("the host name {} cannot be resolved", host));
  }
  std::vector<std::future<std::string>> handshakes;
  for (const base::Address& server : resolved) {
    handshakes.push_back(std::async(std::launch::async, diagnose_tls, server, trust));
  }
  if (const auto web_app_index =
          trust ? std::nullopt : find_web_app(web_addresses, kDiagnosisTimeout, kDiagnosisConnectTimeout)) {
    found.push_back(fmt::format("{} serves the web app; clients use another port (default 7700)",
                                base::to_string(server_of_web_address[*web_app_index])));
  }
  for (auto& handshake : handshakes) {
    if (std::string problem = handshake.get(); !problem.empty()) {
      found.push_back(std::move(problem));
      break;
    }
  }
  if (found.empty()) {
    return message;
  }
  const std::string causes = fmt::format("{}", fmt::join(found, "; "));
  return servers.size() == 1 ? causes : message + "; " + causes;
}

}  // namespace parley::cli
