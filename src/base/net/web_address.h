// WebAddress is the address at which browsers reach a node. It is written as HOST:PORT, or as a URL if, for
// example, a proxy is in front of the node.
#pragma once

#include <compare>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

#include "base/net/address.h"

namespace parley::base {

enum class WebScheme : std::uint8_t { http, https };

struct WebAddress {
  WebScheme scheme = WebScheme::http;
  Address host_port;
  std::string path = "/";  // Begins and ends with '/'.
  auto operator<=>(const WebAddress&) const = default;
};

// Parses HOST:PORT, or a URL such as http://HOST or https://HOST/PATH/. HOST:PORT implies https if the port
// is 443, and http otherwise.
[[nodiscard]] std::expected<WebAddress, std::string> parse_web_address(std::string_view text);

// Returns HOST:PORT if that form loses no information, and a URL otherwise. Nodes and web apps of older
// releases understand only HOST:PORT.
[[nodiscard]] std::string to_string(const WebAddress& address);

// Returns the origin as browsers write it, such as "https://example.org". The scheme's default port is
// omitted.
[[nodiscard]] std::string origin_of(WebScheme scheme, const Address& host_port);
// Returns the origin followed by the path.
[[nodiscard]] std::string url_of(const WebAddress& address);

}  // namespace parley::base
