#include "gateway/http/origin_policy.h"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <array>
#include <utility>

#include "base/net/listen_address.h"
#include "base/text/ascii.h"
#include "base/text/ascii_case.h"

namespace parley::gateway {
namespace {

constexpr std::size_t kMaxLabelBytes = 63;  // The longest DNS label.

bool is_ip_address(const std::string& host) {
  std::array<unsigned char, sizeof(in6_addr)> bytes{};
  return inet_pton(AF_INET, host.c_str(), bytes.data()) == 1 ||
         inet_pton(AF_INET6, host.c_str(), bytes.data()) == 1;
}

// Strips the port and any brackets from a Host value such as "name:8080" or "[::1]:8080".
std::string host_without_port(std::string_view host) {
  if (host.starts_with('[')) {
    const auto end = host.find(']');
    return end == std::string_view::npos ? std::string() : base::to_lower_ascii(host.substr(1, end - 1));
  }
  return base::to_lower_ascii(host.substr(0, host.find(':')));
}

// Returns true if `host` contains only characters that are safe to copy into a header.
bool is_header_safe(const std::string& host) { return base::has_only_alphanumerics_and(".-_:", host); }

// Returns true if the browser declares the request same-origin (Sec-Fetch-Site), and the page came over HTTPS
// or from the browser's own machine. DNS rebinding cannot affect such pages, and browsers send Sec-Fetch-Site
// only for them.
bool is_verified_same_origin(const Request& request) {
  const std::string origin = base::to_lower_ascii(request.header("origin"));
  const auto address = base::parse_web_address(origin);
  return request.header("sec-fetch-site") == "same-origin" && address &&
         (origin.starts_with("https://") || address->host_port.is_loopback());
}

// Returns true if a GET or HEAD request may be served although its Host is not one of the cluster's
// addresses. For GET and HEAD, the Host check is not a security measure, because such requests change nothing
// and the web app's files are public. The check only shows the operator early that --advertise-http is
// missing. The check is skipped in the two cases in which the web app works without --advertise-http:
// - The browser uses TLS or a loopback address. The header Sec-Fetch-Site identifies this case, because
//   browsers do not send it otherwise.
// - A proxy has put its own name into Host. The header X-Forwarded-For or the use of HTTP/1.0 identifies this
//   case. Most proxies have one of these two traits, and browsers have neither.
bool may_skip_host_check(const Request& request) {
  return request.version == HttpVersion::http_1_0 || request.has_header("x-forwarded-for") ||
         request.has_header("sec-fetch-site");
}

// Returns true if the origin's host is an IP address other than loopback. If the Host header is allowed,
// check() accepts such an origin even if the two differ, except in a CORS preflight. They differ behind a
// proxy that rewrites Host, such as nginx. Accepting the origin is safe for two reasons:
// - DNS rebinding cannot affect an IP address.
// - A page from another server cannot call the API. The API's content types make the browser send a preflight
//   first, and check() rejects that preflight.
// Loopback origins are handled by is_verified_same_origin().
bool is_remote_ip_origin(std::string_view origin) {
  const auto address = base::parse_web_address(origin);
  return address && is_ip_address(address->host_port.host) && !address->host_port.is_loopback();
}

}  // namespace

OriginPolicy::OriginPolicy(std::vector<base::WebAddress> own_addresses)
    : own_addresses_(std::move(own_addresses)) {
  set_members({});
}

void OriginPolicy::set_members(const std::vector<std::string>& http_addresses) {
  if (http_addresses == members_ && !connect_sources_.empty()) {
    return;
  }
  members_ = http_addresses;
  hosts_.clear();
  origins_.clear();
  connect_sources_ = "'self'";
  for (const auto& address : own_addresses_) {
    add(address, true);
  }
  for (const auto& text : members_) {
    if (const auto address = base::parse_web_address(text)) {
      add(*address, true);
    }
  }
}

void OriginPolicy::add(const base::WebAddress& address, bool add_loopback_aliases) {
  const auto& at = address.host_port;
  if (base::is_wildcard_address(at) || at.port == 0 || !is_header_safe(at.host)) {
    return;
  }
  // Browsers treat localhost and 127.0.0.1 as different origins, but users do not, so both are allowed.
  if (add_loopback_aliases && at.is_loopback()) {
    for (const char* alias : {"localhost", "127.0.0.1"}) {
      add({address.scheme, {alias, at.port}}, false);
    }
  }
  hosts_.insert(base::to_lower_ascii(at.host));
  for (const auto scheme : {base::WebScheme::http, base::WebScheme::https}) {
    const auto [added, is_new] = origins_.insert(base::origin_of(scheme, at));
    if (!is_new || scheme != address.scheme) {
      continue;
    }
    // The Content-Security-Policy grammar cannot express an IPv6 address, so allow its port on any host.
    const std::string source =
        at.host.contains(':')
            ? fmt::format("{}://*:{}", scheme == base::WebScheme::https ? "https" : "http", at.port)
            : *added;
    if (!(connect_sources_ + ' ').contains(' ' + source + ' ')) {
      connect_sources_ += ' ' + source;
    }
  }
}

OriginPolicy::Verdict OriginPolicy::check(const Request& request) const {
  const auto host = request.header("host");
  const auto origin = request.header("origin");
  const bool is_read_only = request.verb == Verb::get || request.verb == Verb::head;
  if (!host.empty() && !is_allowed_host(host) && !is_member_origin(origin)) {
    const bool is_safe = is_read_only ? may_skip_host_check(request) : is_verified_same_origin(request);
    return is_safe ? Verdict::allowed : Verdict::foreign_host;
  }
  if (origin.empty() || is_read_only || is_allowed_origin(origin, host)) {
    return Verdict::allowed;
  }
  const bool is_preflight = request.verb == Verb::options;
  const bool is_own = !is_preflight && (is_verified_same_origin(request) || is_remote_ip_origin(origin));
  return is_own ? Verdict::allowed : Verdict::foreign_origin;
}

bool OriginPolicy::is_allowed_host(std::string_view host) const {
  const std::string name = host_without_port(host);
  const bool is_label =
      !name.empty() && name.size() <= kMaxLabelBytes && !name.contains('.') && is_header_safe(name);
  return is_label || is_ip_address(name) || hosts_.contains(name);
}

bool OriginPolicy::is_member_origin(std::string_view origin) const {
  return origins_.contains(base::to_lower_ascii(origin));
}

bool OriginPolicy::is_allowed_origin(std::string_view origin, std::string_view host) const {
  const std::string wanted = base::to_lower_ascii(origin);
  const std::string own = base::to_lower_ascii(host);
  return wanted == "http://" + own || wanted == "https://" + own || is_member_origin(origin);
}

std::string OriginPolicy::cors_origin(const Request& request) const {
  const auto origin = request.header("origin");
  return is_allowed_origin(origin, request.header("host")) ? std::string(origin) : std::string();
}

void add_cors_headers(Response& response, const std::string& origin) {
  if (!origin.empty()) {
    response.add("Access-Control-Allow-Origin", origin);
  }
  if (response.has_browser_headers) {
    response.add("Vary", "Origin");
  }
}

}  // namespace parley::gateway
