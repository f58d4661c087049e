#include "gateway/http/origin_policy.h"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/net/listen_address.h"

namespace parley::gateway {
namespace {

constexpr std::size_t kMaxLabelBytes = 63;  // The longest DNS label.

bool is_ip_address(const std::string& host) {
  std::array<unsigned char, sizeof(in6_addr)> bytes{};
  return inet_pton(AF_INET, host.c_str(), bytes.data()) == 1 ||
         inet_pton(AF_INET6, host.c_str(), bytes.data()) == 1;
}

// Strips the port and any brackets from a Host value such as "name:8080" or "[::1]:8080".
std::string host_of(std::string_view host) {
  if (host.starts_with('[')) {
    const auto end = host.find(']');
    return end == std::string_view::npos ? std::string() : lower(host.substr(1, end - 1));
  }
  return lower(host.substr(0, host.find(':')));
}

// Returns true if `host` contains only characters that are safe to copy into a header.
bool is_plain(const std::string& host) {
  return std::ranges::all_of(host, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '-' || c == '_' || c == ':';
  });
}

// Returns true if the browser declares the request same-origin (Sec-Fetch-Site), and the page came over HTTPS
// or from the browser's own machine. DNS rebinding cannot affect such pages, and browsers send Sec-Fetch-Site
// only for them.
bool is_proven_own_page(const Request& request) {
  const std::string origin = lower(request.header("origin"));
  const auto address = base::parse_web_address(origin);
  return request.header("sec-fetch-site") == "same-origin" && address &&
         (origin.starts_with("https://") || address->at.is_loopback());
}

// Returns true if a GET or HEAD request is to be served despite an unknown Host. Such a request changes
// nothing, and the web app's files are public. It is normally rejected only to show the operator early that
// --advertise-http is missing. That hint is useless for a browser that came over TLS (it sends
// Sec-Fetch-Site), and for a proxy that put its own name into Host (it sends X-Forwarded-For or uses
// HTTP/1.0, which no browser does).
bool is_sure_to_be_meant(const Request& request) {
  return request.version == HttpVersion::http_1_0 || request.has_header("x-forwarded-for") ||
         request.has_header("sec-fetch-site");
}

// Returns true for an origin that is an IP address other than loopback. Such an origin differs from Host
// behind a proxy that rewrites Host, as nginx does. Accepting it is safe, because DNS rebinding cannot affect
// an IP address. A page from another machine would also need a CORS preflight, since no simple request can
// have the API's content types, and check() rejects that preflight. Loopback origins are handled by
// is_verified_same_origin().
bool is_page_of_an_ip_address(std::string_view origin) {
  const auto address = base::parse_web_address(origin);
  return address && is_ip_address(address->at.host) && !address->at.is_loopback();
}

}  // namespace

Origins::Origins(std::vector<base::WebAddress> own) : own_(std::move(own)) { set_members({}); }

void Origins::set_members(const std::vector<std::string>& http_addresses) {
  if (http_addresses == members_ && !connect_sources_.empty()) {
    return;
  }
  members_ = http_addresses;
  hosts_.clear();
  origins_.clear();
  connect_sources_ = "'self'";
  for (const auto& address : own_) {
    add(address, true);
  }
  for (const auto& text : members_) {
    if (const auto address = base::parse_web_address(text)) {
      add(*address, true);
    }
  }
}

void Origins::add(const base::WebAddress& address, bool is_source) {
  const auto& at = address.at;
  if (base::is_every_address(at) || at.port == 0 || !is_plain(at.host)) {
    return;
  }
  // Browsers treat localhost and 127.0.0.1 as different origins, but users do not, so both are allowed.
  if (is_source && at.is_loopback()) {
    for (const char* twin : {"localhost", "127.0.0.1"}) {
      add({address.scheme, {twin, at.port}}, false);
    }
  }
  hosts_.insert(lower(at.host));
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

Origins::Verdict Origins::judge(const Request& request) const {
  const auto host = request.header("host");
  const auto origin = request.header("origin");
  const bool changes_nothing = request.verb == Verb::get || request.verb == Verb::head;
  if (!host.empty() && !is_own_host(host) && !is_member(origin)) {
    const bool is_safe = changes_nothing ? is_sure_to_be_meant(request) : is_proven_own_page(request);
    return is_safe ? Verdict::welcome : Verdict::foreign_host;
  }
  if (origin.empty() || changes_nothing || is_own_origin(origin, host)) {
    return Verdict::welcome;
  }
  const bool is_preflight = request.verb == Verb::options;
  const bool is_own = !is_preflight && (is_proven_own_page(request) || is_page_of_an_ip_address(origin));
  return is_own ? Verdict::welcome : Verdict::foreign_origin;
}

bool Origins::is_own_host(std::string_view host) const {
  const std::string name = host_of(host);
  const bool is_label =
      !name.empty() && name.size() <= kMaxLabelBytes && !name.contains('.') && is_plain(name);
  return is_label || is_ip_address(name) || hosts_.contains(name);
}

bool Origins::is_member(std::string_view origin) const { return origins_.contains(lower(origin)); }

bool Origins::is_own_origin(std::string_view origin, std::string_view host) const {
  const std::string wanted = lower(origin);
  const std::string own = lower(host);
  return wanted == "http://" + own || wanted == "https://" + own || is_member(origin);
}

void allow_origin(Response& response, const std::string& origin) {
  if (!origin.empty()) {
    response.add("Access-Control-Allow-Origin", origin);
  }
  if (response.is_for_browsers) {
    response.add("Vary", "Origin");
  }
}

}  // namespace parley::gateway
