#include "outbound/client.h"

#include <map>
#include <mutex>
#include <utility>

#include "base/net/host_resolver.h"
#include "outbound/curl_session.h"
#include "outbound/destination.h"
#include "outbound/name_lookup.h"
#include "outbound/request_checks.h"

namespace parley::outbound {
namespace {

constexpr std::size_t kMaxIdleSessions = 8;

}  // namespace

struct Client::State {
  explicit State(ClientOptions client_options) : options(std::move(client_options)) {}

  // Parses the request's URL, looks up its host, and applies the address rules.
  [[nodiscard]] std::expected<Destination, Failure> find_destination(
      const Request& request, std::chrono::steady_clock::time_point deadline,
      const std::stop_token& stop) const {
    auto destination = check_request(request);
    if (!destination) {
      return destination;
    }
    const bool is_restricted = request.source == UrlSource::api;
    // Resolve the host name on this node if the address rules must check its addresses, or if there is no
    // proxy. Otherwise leave the lookup to the proxy, because a machine behind a proxy often has no DNS.
    if (!destination->is_host_numeric && (is_restricted || options.proxy.empty())) {
      auto addresses = look_up_name(options.lookup ? options.lookup : base::HostResolver::system_lookup,
                                    destination->host, deadline, stop);
      if (!addresses) {
        if (!options.proxy.empty() && addresses.error().kind != FailureKind::cancelled) {
          addresses.error().message +=
              "; even with a proxy, this machine must look up the name to check that the address is public, "
              "so give the machine a DNS server or add the name to /etc/hosts";
        }
        return std::unexpected(addresses.error());
      }
      destination->addresses = *std::move(addresses);
    }
    if (is_restricted) {
      if (const auto permitted = check_addresses(*destination, options.allowed_networks); !permitted) {
        return std::unexpected(permitted.error());
      }
    }
    return destination;
  }

  [[nodiscard]] std::unique_ptr<CurlSession> take_session(UrlSource source) {
    const std::scoped_lock lock(mutex);
    auto& idle = idle_sessions[source];
    if (idle.empty()) {
      return std::make_unique<CurlSession>(options.proxy);
    }
    auto session = std::move(idle.back());
    idle.pop_back();
    return session;
  }

  void return_session(UrlSource source, std::unique_ptr<CurlSession> session) {
    const std::scoped_lock lock(mutex);
    if (auto& idle = idle_sessions[source]; idle.size() < kMaxIdleSessions) {
      idle.push_back(std::move(session));
    }
  }

  const ClientOptions options;
  std::mutex mutex;
  // The libcurl sessions that are not in use, with their open connections. libcurl reuses any open connection
  // to the same host name. So URLs from the API and URLs from the settings have separate sessions: otherwise
  // a URL from the API could reuse a connection that was opened without checking the address rules.
  std::map<UrlSource, std::vector<std::unique_ptr<CurlSession>>> idle_sessions;
};

Client::Client(ClientOptions options) : state_(std::make_unique<State>(std::move(options))) {
  curl_global_init(CURL_GLOBAL_DEFAULT);  // libcurl counts these calls, so several clients can coexist.
}

Client::~Client() {
  state_->idle_sessions.clear();
  curl_global_cleanup();
}

Result Client::send(const Request& request, const std::stop_token& stop) {
  const auto deadline = std::chrono::steady_clock::now() + request.timeout;
  const auto destination = state_->find_destination(request, deadline, stop);
  if (!destination) {
    return std::unexpected(destination.error());
  }
  auto session = state_->take_session(request.source);
  Result result = session->perform(request, *destination, deadline, stop);
  state_->return_session(request.source, std::move(session));
  return result;
}

}  // namespace parley::outbound
