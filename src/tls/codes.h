// One-time codes, by which a new machine gets the authority from a running node (docs/security.md). Half of a
// code proves the node to the machine, the other half the machine to the node. The node's folder has only a
// hash of that, as the name of a file. Owned by: nobody. Any thread, which it blocks.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/address.h"
#include "tls/authority.h"
#include "tls/line.h"

namespace parley::tls {

inline constexpr std::size_t kCodeHalfBytes = 16;
inline constexpr std::int64_t kCodeLife_s = 3'600;

struct Code {
  std::string fingerprint;  // the beginning of the authority's
  std::string secret;
  bool operator==(const Code&) const = default;
};

[[nodiscard]] std::string to_string(const Code& code);
// Case, dashes and blanks do not matter.
[[nodiscard]] Result<Code> parse_code(std::string_view text);

[[nodiscard]] Result<Code> make_code(const std::string& folder, std::int64_t now_unix_s);
// Succeeds at most once for a secret.
[[nodiscard]] Result<void> spend_code(const std::string& folder, std::string_view secret,
                                      std::int64_t now_unix_s);

// `peer`: the port for other nodes, of the node in whose folder the code was made.
[[nodiscard]] std::expected<Authority, Failure> fetch_authority(const base::Address& peer, const Code& code,
                                                                Line::Time deadline);

}  // namespace parley::tls
