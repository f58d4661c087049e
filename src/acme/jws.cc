#include "acme/jws.h"

#include <fmt/format.h>

#include "acme/messages.h"
#include "tls/base64url.h"
#include "tls/openssl.h"
#include "tls/p256_keys.h"

namespace parley::acme {
namespace {

// Returns the public key as a JSON Web Key. The answer to an ACME challenge (the "key authorization")
// contains the hash of this text, and the server computes the same hash. The text must therefore have the
// canonical form of RFC 7638: fields in alphabetical order, and no spaces.
tls::Result<std::string> json_web_key(std::string_view key_pem) {
  const auto point = tls::public_point_of(key_pem);
  if (!point) {
    return std::unexpected(point.error());
  }
  return fmt::format(R"({{"crv":"P-256","kty":"EC","x":"{}","y":"{}"}})", tls::base64url(point->x),
                     tls::base64url(point->y));
}

}  // namespace

tls::Result<std::string> sign_request(const Account& signer, const std::string& url, const std::string& nonce,
                                      std::string_view payload) {
  auto public_key = json_web_key(signer.key_pem);
  if (!public_key) {
    return public_key;
  }
  const std::string header = tls::base64url(
      fmt::format(R"({{"alg":"ES256",{},"nonce":{},"url":{}}})",
                  signer.url.empty() ? R"("jwk":)" + *public_key : R"("kid":)" + json_quoted(signer.url),
                  json_quoted(nonce), json_quoted(url)));
  const std::string content = payload.empty() ? "" : tls::base64url(payload);
  auto signature = tls::sign_es256(signer.key_pem, header + "." + content);
  if (!signature) {
    return signature;
  }
  return fmt::format(R"({{"protected":"{}","payload":"{}","signature":"{}"}})", header, content,
                     tls::base64url(*signature));
}

tls::Result<std::string> key_authorization(const std::string& token, std::string_view account_key_pem) {
  auto public_key = json_web_key(account_key_pem);
  if (!public_key) {
    return public_key;
  }
  return token + "." + tls::base64url(tls::sha256(*public_key));
}

std::string renewal_id(const tls::IssuedCertificate& certificate) {
  return certificate.authority_key_id.empty()
             ? ""
             : tls::base64url(certificate.authority_key_id) + "." + tls::base64url(certificate.serial_number);
}

}  // namespace parley::acme
