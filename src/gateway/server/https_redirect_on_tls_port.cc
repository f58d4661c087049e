#include "gateway/server/https_redirect_on_tls_port.h"

#include <algorithm>

#include "base/net/web_address.h"
#include "gateway/http/origin_policy.h"
#include "gateway/http/request_errors.h"
#include "gateway/rpc/connect_protocol.h"
#include "gateway/web/hook_responses.h"

namespace parley::gateway {
namespace {

// Returns true if the request seems to come directly from a browser's address bar. A request that came
// through a proxy does not count: if the proxy forwards https:// requests as plaintext, redirecting them
// would loop. By default nginx adds no forwarding header but uses HTTP/1.0, so HTTP/1.0 counts as proxied.
bool is_navigation(const Request& request) {
  const bool is_proxied = request.version == HttpVersion::http_1_0 || request.has_header("forwarded") ||
                          request.has_header("x-forwarded-for") || request.has_header("x-forwarded-proto");
  return !is_from_program(request) && !is_proxied;
}

}  // namespace

bool is_from_program(const Request& request) {
  const std::string& path = request.path;
  return path == "/healthz" || path == "/readyz" || path == "/metrics" || path.starts_with("/parley.v1.") ||
         path.starts_with("/grpc.") || path.starts_with(kHooksPrefix) || request.has_header("authorization");
}

void HttpsRedirect::handle(const std::shared_ptr<Exchange>& exchange, Request request) {
  auto location = is_navigation(request) ? https_url(request) : std::nullopt;
  // The redirect is temporary: a browser would remember a permanent one after TLS is turned off.
  Response response = make_rejection(request, location ? 307 : 400, tls_only());
  if (location) {
    response.add("Location", *std::move(location));
  } else {
    on_refused_(exchange->remote_host());
  }
  exchange->respond(std::move(response));
}

Response HttpsRedirect::make_rejection(const Request& /*head*/, unsigned status, const base::Error& error) {
  Response response = error_response(error);
  response.status = status;
  response.close = true;
  return response;
}

// Returns the https URL to which the request should be redirected, or nullopt if no redirect is safe. The
// client chooses the Host header and the path, so both are validated. The host must be an IP address, a name
// without a dot, or a name in this node's certificate.
std::optional<std::string> HttpsRedirect::https_url(const Request& request) const {
  const std::string host(request.header("host"));
  const auto address = base::parse_web_address("https://" + host);
  const std::string target = request.path + (request.query.empty() ? "" : "?" + request.query);
  if (!address || host.contains('/') || !target.starts_with('/') ||
      !std::ranges::all_of(target, [](char c) { return c > ' ' && c <= '~'; })) {
    return std::nullopt;
  }
  const std::string& name = address->host_port.host;
  // A name with a leading dot must not count as certified: OpenSSL would match it against any subdomain in
  // the certificate.
  const bool is_certified =
      !name.starts_with('.') && certificate_manager_->for_clients().is_valid_for_host(name);
  if (!is_certified && !OriginPolicy({}).is_allowed_host(host)) {
    return std::nullopt;
  }
  return base::origin_of(base::WebScheme::https, address->host_port) + target;
}

}  // namespace parley::gateway
