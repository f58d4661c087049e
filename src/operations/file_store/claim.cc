#include "operations/file_store/claim.h"

#include <fmt/format.h>

#include <sstream>

#include "base/text/parse_decimal.h"

namespace parley::operations {

std::string claim_name(const Claim& claim) { return fmt::format("{}.{}", claim.number, claim.nonce); }

std::optional<Claim> parse_claim(std::string_view name) {
  const std::size_t dot = name.find('.');
  const auto number = base::parse_decimal<std::uint64_t>(name.substr(0, dot));
  const auto nonce = base::parse_decimal<std::uint64_t>(name.substr(dot + 1));
  if (!number || !nonce) {
    return std::nullopt;
  }
  const Claim claim{.number = *number, .nonce = *nonce};
  return claim_name(claim) == name ? std::optional(claim) : std::nullopt;
}

std::string encode_claims(const std::vector<Claim>& claims) {
  std::string value;
  for (const Claim& claim : claims) {
    value += claim_name(claim) + '\n';
  }
  return value;
}

std::vector<Claim> decode_claims(const std::string& value) {
  std::vector<Claim> claims;
  std::istringstream lines(value);
  for (std::string line; std::getline(lines, line);) {
    if (const auto claim = parse_claim(line)) {
      claims.push_back(*claim);
    }
  }
  return claims;
}

}  // namespace parley::operations
