#include "tls/join_token.h"

#include <sys/stat.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "base/hex.h"
#include "base/os/atomic_file.h"
#include "base/os/read_file.h"
#include "tls/ca_set.h"
#include "tls/certificate_files.h"
#include "tls/openssl.h"

namespace parley::tls {
namespace {

// The response to a join request begins with the CA in PEM. If the request has a claim and the token has a
// payload, the response continues with this marker, the payload's size, a newline and the payload.
constexpr std::string_view kPayloadMarker = "PAYLOAD ";

// Returns the path of the file that represents a join token. For an unused token, `request` is the token's
// secret. For a token that a machine has used and may use again, it is the secret followed by that machine's
// claim.
std::string token_file(const std::string& folder, std::string_view request) {
  return folder + "/" + std::string(kJoinTokenFilePrefix) + base::to_hex(sha256(request));
}

bool is_unexpired(const std::string& file, std::int64_t now_unix_s) {
  struct stat status{};
  return ::stat(file.c_str(), &status) == 0 && std::abs(now_unix_s - status.st_mtime) <= kJoinTokenLifetime_s;
}

std::unexpected<Failure> fetch_failure(std::string message) {
  return std::unexpected(Failure{Failure::Kind::other, std::move(message)});
}

void remove_expired_tokens(const std::string& folder, std::int64_t now_unix_s) {
  std::error_code ignored;
  for (const auto& file : std::filesystem::directory_iterator(folder, ignored)) {
    const std::string name = file.path().filename();
    if (name.starts_with(kJoinTokenFilePrefix) && base::from_hex(name.substr(kJoinTokenFilePrefix.size())) &&
        !is_unexpired(file.path(), now_unix_s)) {
      std::filesystem::remove(file, ignored);
    }
  }
}

// Returns the first bytes of the fingerprint of the CA in `folder`. Fails during a CA rotation.
Result<std::string> fingerprint_for_token(const std::string& folder) {
  const auto cas = CaSet::load(folder);
  if (!cas) {
    return std::unexpected(cas.error());
  }
  if (cas->is_rotating()) {
    return std::unexpected(
        "the cluster's CA is being rotated, and no machine can join until that has finished; wait for it "
        "with `parley cluster rotate-ca --wait`, and then try again");
  }
  return cas->current().fingerprint().substr(0, kJoinTokenHalfBytes);
}

// Redeems the join token whose secret is at the start of `request`, and returns the payload to send.
// - If the request includes a claim and the token has a payload, the token becomes *bound* to that claim: its
//   file is renamed, so that only the same machine can repeat the request.
// - Otherwise the token's file is deleted, and the result is empty.
Result<std::string> redeem_token_file(const std::string& folder, std::string_view request,
                                      std::int64_t now_unix_s) {
  const std::string unused = token_file(folder, request.substr(0, kJoinTokenHalfBytes));
  const std::string bound = token_file(folder, request);
  const bool has_claim = request.size() == kJoinTokenHalfBytes + kJoinClaimBytes;
  const std::string& file = has_claim && is_unexpired(bound, now_unix_s) ? bound : unused;
  if (!is_unexpired(file, now_unix_s)) {
    return std::unexpected(
        "its join token was not issued by this node, has already been used, or is more than an hour old");
  }
  // Check for a payload by the file's size, without opening the file. A token from an older release has no
  // payload, and its file may be readable only by root, so opening it could fail.
  std::error_code ignored;
  if (!has_claim || std::filesystem::file_size(file, ignored) == 0) {
    if (::unlink(file.c_str()) != 0) {
      return base::file_error("remove a used join token from", folder);
    }
    return std::string();
  }
  auto payload = base::read_regular_file(file, kMaxJoinPayloadBytes);
  if (!payload) {
    return std::unexpected("cannot read the join token in " + file);
  }
  if (::rename(file.c_str(), bound.c_str()) != 0) {
    return base::file_error("rename a used join token in", folder);
  }
  return *std::move(payload);
}

std::expected<JoinGrant, Failure> parse_join_response(std::string_view response, const JoinToken& token) {
  if (response.empty()) {
    return fetch_failure(
        "the node rejected this join token; check it for typing errors; a token is valid once, for one hour, "
        "and only at the node that issued it; a CA rotation also ends it");
  }
  const std::size_t marker = response.find(kPayloadMarker);
  const std::string pem(response.substr(0, marker));
  auto ca = CertificateAuthority::from_pem({pem, pem});
  std::string_view payload;
  bool is_complete = ca.has_value();
  if (marker != std::string_view::npos) {
    const std::string_view rest = response.substr(marker + kPayloadMarker.size());
    const std::size_t newline = rest.find('\n');
    payload = rest.substr(newline + 1);
    is_complete = is_complete && newline != std::string_view::npos &&
                  rest.substr(0, newline) == std::to_string(payload.size());
  }
  if (!is_complete) {
    return std::unexpected(Failure{Failure::Kind::disconnected, "the node's response is incomplete"});
  }
  if (!ca->fingerprint().starts_with(token.fingerprint)) {
    return fetch_failure("the node sent a CA that does not match this join token");
  }
  return JoinGrant{*std::move(ca), std::string(payload)};
}

std::expected<JoinGrant, Failure> send_join_request(const base::Address& peer, const JoinToken& token,
                                                    const std::string& claim,
                                                    BlockingConnection::Time deadline) {
  auto connection = BlockingConnection::connect(peer, deadline);
  if (!connection) {
    return std::unexpected(connection.error());
  }
  if (const auto secured = connection->start_tls(Context::for_join(), {}); !secured) {
    return std::unexpected(secured.error());
  }
  if (!connection->stream().peer_is_signed_by(token.fingerprint)) {
    return fetch_failure(
        "this join token does not match the node's cluster, so the token was not sent; check the token and "
        "the address for typing errors; after a CA rotation, create a new token");
  }
  // Send the secret and the claim in one write, which makes one TLS record. The node redeems the token as
  // soon as it has read the secret, so it would miss a claim that arrived later.
  const auto response = connection->round_trip(token.secret + claim);
  return response ? parse_join_response(*response, token) : std::unexpected(response.error());
}

}  // namespace

std::string to_string(const JoinToken& token) { return base::to_hex(token.fingerprint + token.secret); }

Result<JoinToken> parse_join_token(std::string_view text) {
  std::string digits(text);
  std::erase_if(digits, [](char c) { return std::string_view("- \t\r\n").contains(c); });
  const auto bytes = base::from_hex(digits);
  if (!bytes || bytes->size() != 2 * kJoinTokenHalfBytes) {
    return std::unexpected("a join token must be 64 hexadecimal digits, as printed by `parley cluster code`");
  }
  return JoinToken{bytes->substr(0, kJoinTokenHalfBytes), bytes->substr(kJoinTokenHalfBytes)};
}

Result<JoinToken> create_join_token(const std::string& folder, std::int64_t now_unix_s,
                                    std::string_view payload) {
  if (payload.size() > kMaxJoinPayloadBytes) {
    return std::unexpected("the settings and files for the new machine exceed " +
                           std::to_string(kMaxJoinPayloadBytes / 1024) + " KiB");
  }
  const auto fingerprint = fingerprint_for_token(folder);
  if (!fingerprint) {
    return std::unexpected(fingerprint.error());
  }
  remove_expired_tokens(folder, now_unix_s);
  JoinToken token{*fingerprint, random_bytes(kJoinTokenHalfBytes)};
  const std::string file = token_file(folder, token.secret);
  if (const auto stored = write_tls_file(file, payload); !stored) {
    return std::unexpected(stored.error());
  }
  // A CA rotation deletes all join tokens. A rotation that began after the fingerprint was read may have
  // missed this token, whose file did not exist yet. So check again, and delete the file if a rotation has
  // begun.
  if (fingerprint_for_token(folder) != fingerprint) {
    ::unlink(file.c_str());
    return std::unexpected("a CA rotation has just begun; try again when it has finished");
  }
  return token;
}

Result<std::string> answer_join_request(const std::string& folder, const CertificateAuthority& ca,
                                        std::string_view request, std::int64_t now_unix_s) {
  const auto payload = redeem_token_file(folder, request, now_unix_s);
  if (!payload) {
    return payload;
  }
  std::string response = ca.to_pem_with_key();
  if (!payload->empty()) {
    response.append(kPayloadMarker).append(std::to_string(payload->size())).append("\n").append(*payload);
  }
  return response;
}

std::expected<CertificateAuthority, Failure> fetch_ca(const base::Address& peer, const JoinToken& token,
                                                      BlockingConnection::Time deadline) {
  auto grant = send_join_request(peer, token, {}, deadline);
  if (!grant) {
    return std::unexpected(grant.error());
  }
  return std::move(grant->ca);
}

std::expected<JoinGrant, Failure> fetch_join_grant(const base::Address& peer, const JoinToken& token,
                                                   std::string_view machine_identity,
                                                   BlockingConnection::Time deadline) {
  const std::string claim = sha256(token.secret + std::string(machine_identity)).substr(0, kJoinClaimBytes);
  return send_join_request(peer, token, claim, deadline);
}

}  // namespace parley::tls
