#include "tls/join_token.h"

#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>

#include "base/hex.h"
#include "base/os/atomic_file.h"
#include "tls/certificate_files.h"
#include "tls/openssl.h"

namespace parley::tls {
namespace {

constexpr std::string_view kTokenFilePrefix = "code-";

std::string token_file(const std::string& folder, std::string_view secret) {
  return folder + "/" + std::string(kTokenFilePrefix) + base::to_hex(sha256(secret));
}

bool is_unexpired(const std::string& file, std::int64_t now_unix_s) {
  struct stat status{};
  return ::stat(file.c_str(), &status) == 0 && std::abs(now_unix_s - status.st_mtime) <= kJoinTokenLifetime_s;
}

std::unexpected<Failure> fetch_failure(std::string message) {
  return std::unexpected(Failure{Failure::Kind::other, std::move(message)});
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

Result<JoinToken> create_join_token(const std::string& folder, std::int64_t now_unix_s) {
  const auto ca = load_ca(folder);
  if (!ca) {
    return std::unexpected(ca.error());
  }
  std::error_code ignored;
  for (const auto& file : std::filesystem::directory_iterator(folder, ignored)) {
    const std::string name = file.path().filename();
    if (name.starts_with(kTokenFilePrefix) && base::from_hex(name.substr(kTokenFilePrefix.size())) &&
        !is_unexpired(file.path(), now_unix_s)) {
      std::filesystem::remove(file, ignored);
    }
  }
  const JoinToken token{ca->fingerprint().substr(0, kJoinTokenHalfBytes), random_bytes(kJoinTokenHalfBytes)};
  auto file = base::AtomicFileWriter::create(token_file(folder, token.secret));
  const auto stored = file ? file->commit() : std::unexpected(file.error());
  return stored ? Result<JoinToken>(token) : std::unexpected(stored.error());
}

Result<void> consume_join_token(const std::string& folder, std::string_view secret, std::int64_t now_unix_s) {
  const std::string file = token_file(folder, secret);
  if (!is_unexpired(file, now_unix_s)) {
    return std::unexpected(
        "its join token was not issued by this node, has already been used, or is more than an hour old");
  }
  if (::unlink(file.c_str()) != 0) {
    return base::file_error("remove a used join token from", folder);
  }
  return {};
}

std::expected<CertificateAuthority, Failure> fetch_ca(const base::Address& peer, const JoinToken& token,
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
        "the node does not belong to the cluster that issued this join token, so the token was not sent");
  }
  const auto response = connection->round_trip(token.secret);
  if (!response) {
    return std::unexpected(response.error());
  }
  auto ca = CertificateAuthority::from_pem({*response, *response});
  if (!ca || !ca->fingerprint().starts_with(token.fingerprint)) {
    return fetch_failure(
        "the node rejected this join token; a token is valid once, for one hour, and only at the node that "
        "issued it");
  }
  return *std::move(ca);
}

}  // namespace parley::tls
