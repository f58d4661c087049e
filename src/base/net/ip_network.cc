#include "base/net/ip_network.h"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>

namespace parley::base {
namespace {

constexpr std::array<std::uint8_t, 12> kBeforeVersion4 = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};

}  // namespace

std::optional<IpNetwork> IpNetwork::parse(std::string_view text) {
  const std::size_t slash = text.find('/');
  std::string_view host = text.substr(0, slash);
  if (host.starts_with('[') && host.ends_with(']')) {
    host = host.substr(1, host.size() - 2);
  }
  const bool is_short = !host.contains(':');
  const std::string whole = (is_short ? "::ffff:" : "") + std::string(host.substr(0, host.find('%')));
  IpNetwork network;
  if (::inet_pton(AF_INET6, whole.c_str(), network.bytes_.data()) != 1 ||
      (is_short && !network.is_version_4())) {
    return std::nullopt;
  }
  if (slash == std::string_view::npos) {
    return network;
  }
  unsigned bits = 0;
  const unsigned most = is_short ? 32 : 128;
  const auto read = std::from_chars(text.begin() + slash + 1, text.end(), bits);
  const bool is_good = read.ec == std::errc() && read.ptr == text.end() && bits <= most;
  return is_good ? std::optional(network.cut_to(128 - most + bits)) : std::nullopt;
}

bool IpNetwork::contains(const IpNetwork& other) const {
  return other.bits_ >= bits_ && other.cut_to(bits_) == *this;
}

IpNetwork IpNetwork::household() const { return is_version_4() ? *this : cut_to(64); }

std::string IpNetwork::address() const {
  std::array<char, INET6_ADDRSTRLEN> text{};
  const std::size_t first = is_version_4() ? kBeforeVersion4.size() : 0;
  ::inet_ntop(first == 0 ? AF_INET6 : AF_INET, &bytes_[first], text.data(), text.size());
  return text.data();
}

IpNetwork IpNetwork::cut_to(unsigned bits) const {
  IpNetwork cut = *this;
  cut.bits_ = bits;
  for (std::uint8_t& byte : cut.bytes_) {
    const unsigned kept = std::min(bits, 8U);
    byte &= static_cast<std::uint8_t>(0xff00U >> kept);
    bits -= kept;
  }
  return cut;
}

bool IpNetwork::is_version_4() const {
  return std::equal(kBeforeVersion4.begin(), kBeforeVersion4.end(), bytes_.begin());
}

}  // namespace parley::base
