#include "outbound/address_rules.h"

#include <algorithm>
#include <array>

namespace parley::outbound {
namespace {

// Public addresses lie in these ranges. The rest of IPv6 is loopback, link-local, unique local, multicast,
// NAT64 or unassigned.
constexpr auto kUnicastRanges = std::to_array<std::string_view>({"0.0.0.0/0", "2000::/3"});

// The parts of those ranges that are not public, from IANA's registries of special-purpose addresses.
constexpr auto kSpecialRanges = std::to_array<std::string_view>({
    "0.0.0.0/8",        // "This network". Linux treats 0.0.0.0 as the local machine.
    "10.0.0.0/8",       // Private
    "100.64.0.0/10",    // Carrier-grade NAT, also used by VPNs
    "127.0.0.0/8",      // Loopback
    "169.254.0.0/16",   // Link-local, which includes the metadata services of cloud providers
    "172.16.0.0/12",    // Private
    "192.0.0.0/24",     // Reserved for IETF protocols, such as DS-Lite
    "192.0.2.0/24",     // Documentation
    "192.88.99.0/24",   // 6to4 relays
    "192.168.0.0/16",   // Private
    "198.18.0.0/15",    // Benchmarks
    "198.51.100.0/24",  // Documentation
    "203.0.113.0/24",   // Documentation
    "224.0.0.0/3",      // Multicast, reserved and broadcast
    "2001::/23",        // Reserved for IETF protocols, such as Teredo tunnels to any IPv4 address
    "2001:db8::/32",    // Documentation
    "2002::/16",        // 6to4 tunnels to any IPv4 address
    "3fff::/20",        // Documentation
});

bool is_in_any(const base::IpNetwork& address, std::span<const std::string_view> ranges) {
  return std::ranges::any_of(
      ranges, [&](std::string_view range) { return base::IpNetwork::parse(range)->contains(address); });
}

}  // namespace

bool is_address_permitted(std::string_view address, std::span<const base::IpNetwork> allowed_networks) {
  const auto parsed = base::IpNetwork::parse(address);
  if (!parsed) {
    return false;
  }
  const bool is_allowed = std::ranges::any_of(
      allowed_networks, [&](const base::IpNetwork& network) { return network.contains(*parsed); });
  return is_allowed || (is_in_any(*parsed, kUnicastRanges) && !is_in_any(*parsed, kSpecialRanges));
}

}  // namespace parley::outbound
