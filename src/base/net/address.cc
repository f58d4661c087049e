#include "base/net/address.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <algorithm>

#include "base/text/parse_decimal.h"

namespace parley::base {
namespace {

std::unexpected<std::string> address_error(std::string_view text, std::string_view reason) {
  std::string message = "\"";
  message.append(text)
      .append("\" is not a valid address: ")
      .append(reason)
      .append("; use HOST:PORT, such as 192.0.2.7:7700");
  return std::unexpected(std::move(message));
}

}  // namespace

bool Address::is_loopback() const {
  constexpr std::string_view kName = "localhost";
  in_addr v4{};
  in6_addr v6{};
  // Unlike inet_pton(), inet_aton() accepts short forms such as "127.1", as the resolver does.
  return (::inet_aton(host.c_str(), &v4) == 1 && ntohl(v4.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET) ||
         std::ranges::equal(host, kName,
                            [](char c, char letter) { return c == letter || (c | ' ') == letter; }) ||
         (::inet_pton(AF_INET6, host.c_str(), &v6) == 1 && IN6_IS_ADDR_LOOPBACK(&v6));
}

std::expected<Address, std::string> parse_address(std::string_view text, bool allow_port_0) {
  if (text.find_first_of(" \t\r\n") != std::string_view::npos) {
    return std::unexpected("an address must not contain spaces: \"" + std::string(text) + "\"");
  }
  if (const auto scheme = text.find("://"); scheme != std::string_view::npos) {
    std::string without_scheme(text.substr(scheme + 3));
    const std::size_t path_start = std::min(without_scheme.find('/'), without_scheme.size());
    if (without_scheme.find_first_not_of('/', path_start) != std::string::npos) {
      return address_error(text, "it is a URL with a path");
    }
    without_scheme.resize(path_start);
    const bool has_port = without_scheme.rfind(':') != std::string::npos && !without_scheme.ends_with(']');
    return address_error(text, "it begins with a scheme; omit \"" + std::string(text.substr(0, scheme + 3)) +
                                   "\" and write \"" + without_scheme + (has_port ? "" : ":PORT") + "\"");
  }
  if (text.empty()) {
    return std::unexpected("an address is missing; use HOST:PORT, such as 192.0.2.7:7700");
  }
  if (text.contains(';')) {
    return std::unexpected("separate addresses with commas, not semicolons");
  }
  const auto colon = text.rfind(':');
  const auto bracket = text.rfind(']');
  if (colon == std::string_view::npos || (bracket != std::string_view::npos && bracket + 1 != colon)) {
    return address_error(text, "the port is missing");
  }
  std::string_view host = text.substr(0, colon);
  const std::string_view port_text = text.substr(colon + 1);
  if (host.starts_with('[') && host.ends_with(']')) {
    host = host.substr(1, host.size() - 2);
  } else if (std::ranges::count(host, ':') == 1) {
    return address_error(text, "it has too many colons");
  } else if (host.contains(':')) {
    return address_error(text, "an IPv6 host must be in brackets");
  }
  if (host.empty()) {
    return address_error(text, "the host is missing");
  }
  if (const auto at = host.find_first_of("/@,="); at != std::string_view::npos) {
    return address_error(text, std::string("a host must not contain \"") + host[at] + "\"");
  }
  const auto port = parse_decimal<std::uint16_t>(port_text);
  if (!port || (*port == 0 && !allow_port_0)) {
    return address_error(text, "the port must be a number from 1 to 65535");
  }
  return Address{std::string(host), *port};
}

std::string to_string(const Address& address) {
  const bool ipv6 = address.host.contains(':');
  return (ipv6 ? "[" + address.host + "]" : address.host) + ":" + std::to_string(address.port);
}

}  // namespace parley::base
