// IpNetwork is a single IPv4 or IPv6 address, or a range of addresses in CIDR notation.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace parley::base {

class IpNetwork {
 public:
  // Accepts forms such as "192.0.2.1", "192.0.2.0/24", "2001:db8::/32", "[::1]" and "fe80::1%eth0".
  [[nodiscard]] static std::optional<IpNetwork> parse(std::string_view text);

  [[nodiscard]] bool contains(const IpNetwork& other) const;
  // Returns the range that one Internet subscriber typically controls: the address itself for IPv4, and the
  // surrounding /64 for IPv6.
  [[nodiscard]] IpNetwork subscriber_network() const;
  // Returns the first address of the range as text.
  [[nodiscard]] std::string address() const;
  bool operator==(const IpNetwork&) const = default;

 private:
  [[nodiscard]] IpNetwork with_prefix_length(unsigned bits) const;
  [[nodiscard]] bool is_version_4() const;

  std::array<std::uint8_t, 16> bytes_{};  // IPv4 is stored in mapped form, as in ::ffff:192.0.2.1.
  unsigned prefix_bits_ = 128;
};

}  // namespace parley::base
