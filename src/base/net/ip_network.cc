#include "base/net/ip_network.h"

#include <arpa/inet.h>

#include <algorithm>

#include "base/text/parse_decimal.h"

namespace parley::base {
namespace {

constexpr std::array<std::uint8_t, 12> kIpv4MappedPrefix = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};

}  // namespace

std::optional<IpNetwork> IpNetwork::parse(std::string_view text) {
  const std::size_t slash = text.find('/');
  std::string_view host = text.substr(0, slash);
  if (host.starts_with('[') && host.ends_with(']')) {
    host = host.substr(1, host.size() - 2);
  }
  const bool is_ipv4_text = !host.contains(':');
  const std::string ipv6_text = (is_ipv4_text ? "::ffff:" : "") + std::string(host.substr(0, host.find('%')));
  IpNetwork network;
  if (::inet_pton(AF_INET6, ipv6_text.c_str(), network.bytes_.data()) != 1 ||
      (is_ipv4_text && !network.is_version_4())) {
    return std::nullopt;
  }
  if (slash == std::string_view::npos) {
    return network;
  }
  const unsigned max_bits = is_ipv4_text ? 32 : 128;
  const auto bits = parse_decimal<unsigned>(text.substr(slash + 1));
  const bool is_valid = bits && *bits <= max_bits;
  return is_valid ? std::optional(network.with_prefix_length(128 - max_bits + *bits)) : std::nullopt;
}

bool IpNetwork::contains(const IpNetwork& other) const {
  return other.prefix_bits_ >= prefix_bits_ && other.with_prefix_length(prefix_bits_) == *this;
}

IpNetwork IpNetwork::subscriber_network() const { return is_version_4() ? *this : with_prefix_length(64); }

std::string IpNetwork::address() const {
  std::array<char, INET6_ADDRSTRLEN> text{};
  const std::size_t first = is_version_4() ? kIpv4MappedPrefix.size() : 0;
  ::inet_ntop(first == 0 ? AF_INET6 : AF_INET, &bytes_[first], text.data(), text.size());
  return text.data();
}

IpNetwork IpNetwork::with_prefix_length(unsigned bits) const {
  IpNetwork truncated = *this;
  truncated.prefix_bits_ = bits;
  for (std::uint8_t& byte : truncated.bytes_) {
    const unsigned kept = std::min(bits, 8U);
    byte &= static_cast<std::uint8_t>(0xff00U >> kept);
    bits -= kept;
  }
  return truncated;
}

bool IpNetwork::is_version_4() const {
  return std::equal(kIpv4MappedPrefix.begin(), kIpv4MappedPrefix.end(), bytes_.begin());
}

}  // namespace parley::base
