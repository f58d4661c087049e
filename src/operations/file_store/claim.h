// A claim marks one point in the history of a cluster. The leader adds each claim to a cluster record, and
// then writes it to the file store as an object. ForkGuard explains the purpose.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"

namespace parley::operations {

// The name of the cluster record that lists the claims.
inline constexpr std::string_view kClaimsRecordName = "file_store_claims";
// The name of the subfolder that holds the claims, inside the cluster's folder in the file store.
inline constexpr std::string_view kClaimsFolder = "parley-claims";

struct Claim {
  std::uint64_t number = 0;  // Never lower than the number of an earlier claim of the same history.
  std::uint64_t nonce = 0;   // Random, so that two histories never make the same claim.
  auto operator<=>(const Claim&) const = default;
};

struct ClaimsRecord {
  std::vector<Claim> claims;  // The cluster's most recent claims, oldest first.
  base::Position version;     // The position of the record's last write. None if it was never written.
};

// The name of a claim is NUMBER.NONCE. parse_claim() returns nullopt for any other text.
[[nodiscard]] std::string claim_name(const Claim& claim);
[[nodiscard]] std::optional<Claim> parse_claim(std::string_view name);

// The record's value has the name of one claim on each line.
[[nodiscard]] std::string encode_claims(const std::vector<Claim>& claims);
[[nodiscard]] std::vector<Claim> decode_claims(const std::string& value);

}  // namespace parley::operations
