#include "identity/id_token_signature.h"

#include <cjose/cjose.h>
#include <openssl/err.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <utility>

#include "tls/base64url.h"
#include "tls/openssl.h"

namespace parley::identity {
namespace {

constexpr std::size_t kMaxSigningKeys = 64;
constexpr std::size_t kMinRsaKeyBits = 2048;
constexpr std::string_view kTokenCharacters =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.";

struct TokenAlgorithm {
  std::string_view name;
  std::string_view key_type;
};

constexpr auto kTokenAlgorithms = std::to_array<TokenAlgorithm>({
    {"RS256", "RSA"},
    {"RS384", "RSA"},
    {"RS512", "RSA"},
    {"PS256", "RSA"},
    {"PS384", "RSA"},
    {"PS512", "RSA"},
    {"ES256", "P-256"},
    {"ES384", "P-384"},
    {"ES512", "P-521"},
});

using Jwk = tls::Owned<cjose_jwk_t, cjose_jwk_release>;
using Jws = tls::Owned<cjose_jws_t, cjose_jws_release>;

Jwk import_jwk(const SigningKey& key) {
  Jwk jwk(cjose_jwk_import(key.jwk.data(), key.jwk.size(), nullptr));
  ERR_clear_error();  // A leftover error would make this thread's next TLS operation appear to fail.
  return jwk;
}

bool suits_algorithm(const SigningKey& key, const TokenAlgorithm& algorithm) {
  return key.type == algorithm.key_type && (key.algorithm.empty() || key.algorithm == algorithm.name);
}

bool is_for_signatures(const Json& jwk) {
  return (member(jwk, "use").is_null() || text_member(jwk, "use") == "sig") &&
         (member(jwk, "key_ops").is_null() || includes_text(member(jwk, "key_ops"), "verify"));
}

std::optional<SigningKey> read_signing_key(const Json& published) {
  const std::string type = text_member(published, "kty");
  const bool is_rsa = type == "RSA";
  if ((!is_rsa && type != "EC") || !is_for_signatures(published)) {
    return std::nullopt;
  }
  // A public key consists of two numbers: `n` and `e` for RSA, or `x` and `y` for an elliptic curve. Skip the
  // key unless both are present and well-formed. Pass no other numbers to the cjose library.
  Json jwk = {{"kty", type}, {"crv", text_member(published, "crv")}};
  for (const char* name : is_rsa ? std::array{"n", "e"} : std::array{"x", "y"}) {
    const auto number = tls::from_any_base64(text_member(published, name));
    if (!number || number->empty()) {
      return std::nullopt;
    }
    jwk[name] = tls::base64url(*number);
  }
  SigningKey key{.id = text_member(published, "kid"),
                 .type = is_rsa ? type : text_member(published, "crv"),
                 .algorithm = text_member(published, "alg"),
                 .jwk = jwk.dump()};
  if (std::ranges::none_of(kTokenAlgorithms,
                           [&](const auto& algorithm) { return suits_algorithm(key, algorithm); })) {
    return std::nullopt;
  }
  const Jwk imported = import_jwk(key);
  if (!imported || (is_rsa && cjose_jwk_get_keysize(imported.get(), nullptr) < kMinRsaKeyBits)) {
    return std::nullopt;
  }
  return key;
}

Jws import_jws(std::string_view token) {
  if (token.find_first_not_of(kTokenCharacters) != std::string_view::npos) {
    return nullptr;
  }
  return Jws(cjose_jws_import(token.data(), token.size(), nullptr));
}

std::string_view header_text(const Jws& jws, const char* name) {
  const char* text = cjose_header_get(cjose_jws_get_protected(jws.get()), name, nullptr);
  return text == nullptr ? "" : text;
}

bool has_critical_extensions(const Jws& jws) {
  const std::unique_ptr<char, decltype(&std::free)> list(
      cjose_header_get_raw(cjose_jws_get_protected(jws.get()), "crit", nullptr), &std::free);
  return list != nullptr;
}

bool is_signed_by(const Jws& jws, const SigningKey& key) {
  const bool is_valid = cjose_jws_verify(jws.get(), import_jwk(key).get(), nullptr);
  ERR_clear_error();
  return is_valid;
}

std::optional<Json> payload_of(const Jws& jws) {
  std::uint8_t* payload = nullptr;
  std::size_t size_bytes = 0;
  if (!cjose_jws_get_plaintext(jws.get(), &payload, &size_bytes, nullptr)) {
    return std::nullopt;
  }
  return parse_json_object(tls::view_of(payload, size_bytes));
}

}  // namespace

bool is_supported_algorithm(std::string_view algorithm) {
  return std::ranges::find(kTokenAlgorithms, algorithm, &TokenAlgorithm::name) != kTokenAlgorithms.end();
}

std::vector<SigningKey> read_signing_keys(const Json& key_set) {
  std::vector<SigningKey> keys;
  for (const Json& published : member(key_set, "keys")) {
    if (auto key = read_signing_key(published)) {
      keys.push_back(std::move(*key));
    }
    if (keys.size() == kMaxSigningKeys) {
      break;
    }
  }
  return keys;
}

Result<Json> verify_token_signature(std::string_view token, const std::vector<SigningKey>& keys) {
  const Jws jws = import_jws(token);
  if (!jws || has_critical_extensions(jws)) {
    return invalid(
        "The ID token is malformed, is encrypted, or uses an unsupported algorithm or extension. Set the "
        "provider to sign ID tokens with RS256, without encryption.");
  }
  const auto* algorithm = std::ranges::find(kTokenAlgorithms, header_text(jws, "alg"), &TokenAlgorithm::name);
  if (algorithm == kTokenAlgorithms.end()) {
    return invalid("The ID token is not signed with a public-key algorithm. Set the provider to use RS256.");
  }
  const std::string_view key_id = header_text(jws, "kid");
  const bool is_signed = std::ranges::any_of(keys, [&](const SigningKey& key) {
    return (key_id.empty() || key_id == key.id) && suits_algorithm(key, *algorithm) && is_signed_by(jws, key);
  });
  if (!is_signed) {
    return invalid("The ID token's signature does not match any key that the provider publishes.");
  }
  auto claims = payload_of(jws);
  if (!claims) {
    return invalid("The ID token's claims are malformed.");
  }
  return std::move(*claims);
}

}  // namespace parley::identity
