// A join token lets a new machine obtain the CA from a running node, once (docs/security.md). The first half
// of a token is a prefix of the CA's fingerprint, with which the machine authenticates the node. The second
// half is a secret, with which the node authenticates the machine. The node stores only a hash of the secret,
// as the name of an empty file in its TLS folder.
//
// These functions may be called from any thread. create_join_token(), consume_join_token() and fetch_ca()
// block on disk or network I/O.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/net/address.h"
#include "tls/blocking_connection.h"
#include "tls/certificate_authority.h"

namespace parley::tls {

inline constexpr std::size_t kJoinTokenHalfBytes = 16;
inline constexpr std::int64_t kJoinTokenLifetime_s = 3'600;

struct JoinToken {
  std::string fingerprint;  // The first bytes of the CA's fingerprint.
  std::string secret;
  bool operator==(const JoinToken&) const = default;
};

[[nodiscard]] std::string to_string(const JoinToken& token);
// Ignores letter case, dashes and white space.
[[nodiscard]] Result<JoinToken> parse_join_token(std::string_view text);

// Creates a token for the CA in `folder`, and deletes the files of expired tokens.
[[nodiscard]] Result<JoinToken> create_join_token(const std::string& folder, std::int64_t now_unix_s);
// Marks the token with this secret as used. Fails if the token is unknown, expired or already used.
[[nodiscard]] Result<void> consume_join_token(const std::string& folder, std::string_view secret,
                                              std::int64_t now_unix_s);

// Redeems `token` for the CA. `peer` must be the peer port of the node in whose folder the token was created.
// The secret is sent only after the node's certificate has matched the token's fingerprint.
[[nodiscard]] std::expected<CertificateAuthority, Failure> fetch_ca(const base::Address& peer,
                                                                    const JoinToken& token,
                                                                    BlockingConnection::Time deadline);

}  // namespace parley::tls
