// IpNetwork: an IP address, or all that begin like it. Owned by: nobody, a value. Any thread.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace parley::base {

class IpNetwork {
 public:
  // "192.0.2.1", "192.0.2.0/24", "2001:db8::/32", "[::1]", "fe80::1%eth0"
  [[nodiscard]] static std::optional<IpNetwork> parse(std::string_view text);

  [[nodiscard]] bool contains(const IpNetwork& other) const;
  // What one household has: an address of IPv4, or a /64.
  [[nodiscard]] IpNetwork household() const;
  // Its first address.
  [[nodiscard]] std::string address() const;
  bool operator==(const IpNetwork&) const = default;

 private:
  [[nodiscard]] IpNetwork cut_to(unsigned bits) const;
  [[nodiscard]] bool is_version_4() const;

  std::array<std::uint8_t, 16> bytes_{};  // IPv4 as ::ffff:192.0.2.1
  unsigned bits_ = 128;
};

}  // namespace parley::base
