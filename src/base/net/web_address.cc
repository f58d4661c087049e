#include "base/net/web_address.h"

#include <algorithm>

#include "base/text/ascii.h"
#include "base/text/ascii_case.h"

namespace parley::base {
namespace {

// This is less than the limits on addresses in peer messages and in AnnounceNode commands, so both can
// carry any valid address.
constexpr std::size_t kMaxWebAddressBytes = 255;

std::uint16_t default_port(WebScheme scheme) { return scheme == WebScheme::https ? 443 : 80; }
WebScheme default_scheme(std::uint16_t port) { return port == 443 ? WebScheme::https : WebScheme::http; }

bool is_valid_host(std::string_view host) { return has_only_alphanumerics_and(".-_:", host); }

bool is_valid_path(std::string_view path) {
  return !path.contains("//") && !path.contains("/../") && !path.contains("/./") &&
         has_only_alphanumerics_and("/.-_~%+@", path);
}

std::unexpected<std::string> web_address_error(std::string_view text, const std::string& reason) {
  return std::unexpected("\"" + std::string(text) + "\": " + reason);
}

}  // namespace

std::expected<WebAddress, std::string> parse_web_address(std::string_view text) {
  WebAddress address;
  std::string_view authority = text;
  const auto scheme_end = text.find("://");
  if (scheme_end != std::string_view::npos) {
    const std::string scheme = to_lower_ascii(text.substr(0, scheme_end));
    if (scheme != "http" && scheme != "https") {
      return web_address_error(text, "the scheme must be http:// or https://");
    }
    address.scheme = scheme == "https" ? WebScheme::https : WebScheme::http;
    authority.remove_prefix(scheme_end + 3);
    const auto slash = std::min(authority.find('/'), authority.size());
    address.path = authority.substr(slash);
    authority = authority.substr(0, slash);
    if (!address.path.ends_with('/')) {
      address.path += '/';
    }
    if (!is_valid_path(address.path)) {
      return web_address_error(text,
                               "only a plain path may follow the host, as in https://example.org/chat/");
    }
  }
  const bool has_port = authority.rfind(':') != std::string_view::npos && !authority.ends_with(']');
  if (!has_port && scheme_end == std::string_view::npos) {
    return web_address_error(
        text, "write it as a URL, such as https://" + std::string(text) + " or http://" + std::string(text) +
                  (text.contains('/') ? "" : ", or add a port, such as " + std::string(text) + ":8080"));
  }
  auto host_port =
      parse_address(has_port ? std::string(authority)
                             : std::string(authority) + ":" + std::to_string(default_port(address.scheme)));
  if (!host_port) {
    return std::unexpected(std::move(host_port).error());
  }
  if (!is_valid_host(host_port->host)) {
    const bool is_ascii =
        std::ranges::all_of(host_port->host, [](char c) { return static_cast<unsigned char>(c) < 0x80; });
    return web_address_error(
        text, is_ascii ? "the host contains an invalid character"
                       : "write an internationalized host name in its ASCII (Punycode) form, with xn--");
  }
  if (text.size() > kMaxWebAddressBytes) {
    return web_address_error(text,
                             "an address must be at most " + std::to_string(kMaxWebAddressBytes) + " bytes");
  }
  address.host_port = *std::move(host_port);
  if (scheme_end == std::string_view::npos) {
    address.scheme = default_scheme(address.host_port.port);
  }
  return address;
}

std::string to_string(const WebAddress& address) {
  const bool is_plain = address.path == "/" && address.scheme == default_scheme(address.host_port.port);
  return is_plain ? to_string(address.host_port) : url_of(address);
}

std::string origin_of(WebScheme scheme, const Address& host_port) {
  std::string host = to_string(host_port);
  if (host_port.port == default_port(scheme)) {
    host.resize(host.rfind(':'));
  }
  return (scheme == WebScheme::https ? "https://" : "http://") + to_lower_ascii(host);
}

std::string url_of(const WebAddress& address) {
  return origin_of(address.scheme, address.host_port) + address.path;
}

}  // namespace parley::base
