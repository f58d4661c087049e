// A join token lets one new machine obtain the CA from a running node (docs/security.md). The first half
// of a token is a prefix of the CA's fingerprint, with which the machine authenticates the node. The second
// half is a secret, with which the node authenticates the machine. The node stores only a hash of the secret,
// as the name of a file in its TLS folder. That file holds the token's payload: optional data for the new
// machine, such as its settings.
//
// The machine's request is the secret, optionally followed by a claim, which is a hash that identifies the
// machine. There are two cases:
// - If the request has a claim and the token has a payload, the node returns the CA and the payload, and
//   binds the token to that claim. Only the same machine can then repeat the request, until the token
//   expires. So a lost response or a failed setup needs no new token.
// - If there is no claim or no payload, the node returns only the CA, and deletes the token.
//
// These functions may be called from any thread. All except to_string() and parse_join_token() block on disk
// or network I/O.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/net/address.h"
#include "tls/blocking_connection.h"
#include "tls/certificate_authority.h"

namespace parley::tls {

inline constexpr std::size_t kJoinTokenHalfBytes = 16;
inline constexpr std::size_t kJoinClaimBytes = 16;
inline constexpr std::size_t kMaxJoinPayloadBytes = 512UL * 1024;
inline constexpr std::int64_t kJoinTokenLifetime_s = 3'600;

struct JoinToken {
  std::string fingerprint;  // The first bytes of the CA's fingerprint.
  std::string secret;
  bool operator==(const JoinToken&) const = default;
};

[[nodiscard]] std::string to_string(const JoinToken& token);
// Ignores letter case, dashes and white space.
[[nodiscard]] Result<JoinToken> parse_join_token(std::string_view text);

// Creates a token for the CA in `folder`, and deletes the files of expired tokens. Fails during a CA
// rotation.
[[nodiscard]] Result<JoinToken> create_join_token(const std::string& folder, std::int64_t now_unix_s,
                                                  std::string_view payload = {});
// Handles a new machine's request to redeem a join token. Returns the response, which contains `ca` with its
// private key. Fails if the token is unknown, expired, already used, or bound to another machine's claim.
[[nodiscard]] Result<std::string> answer_join_request(const std::string& folder,
                                                      const CertificateAuthority& ca,
                                                      std::string_view request, std::int64_t now_unix_s);

// Trades `token` for the CA. `peer` must be the peer port of the node in whose folder the token was created.
// Sends `token.secret` only if that node's certificate is signed by the CA that matches `token.fingerprint`.
[[nodiscard]] std::expected<CertificateAuthority, Failure> fetch_ca(const base::Address& peer,
                                                                    const JoinToken& token,
                                                                    BlockingConnection::Time deadline);

struct JoinGrant {
  CertificateAuthority ca;
  std::string payload;  // The data that was stored with the token, such as settings. May be empty.
};
// Like fetch_ca(), but also returns the payload. The claim is derived from `machine_identity`, which must be
// the same in every attempt of this machine, and which other machines must not share or be able to guess.
[[nodiscard]] std::expected<JoinGrant, Failure> fetch_join_grant(const base::Address& peer,
                                                                 const JoinToken& token,
                                                                 std::string_view machine_identity,
                                                                 BlockingConnection::Time deadline);

}  // namespace parley::tls
