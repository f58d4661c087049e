// Address is a host and a port, in the HOST:PORT form that flags and announced peer addresses use.
#pragma once

#include <compare>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace parley::base {

struct Address {
  std::string host;
  std::uint16_t port = 0;
  auto operator<=>(const Address&) const = default;

  [[nodiscard]] bool is_loopback() const;  // True for 127.0.0.0/8, ::1 and localhost.
};

// Parses HOST:PORT or [IPV6]:PORT. Rejects a URL scheme, an empty host and a port outside 1..65535, with a
// message that explains the correct form. `allow_port_0` also permits port 0, which means "any free port".
[[nodiscard]] std::expected<Address, std::string> parse_address(std::string_view text,
                                                                bool allow_port_0 = false);

[[nodiscard]] std::string to_string(const Address& address);

}  // namespace parley::base
