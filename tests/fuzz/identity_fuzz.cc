#include "identity_fuzz.h"

#include <cstdint>
#include <string>
#include <tuple>

#include "base/ensure.h"
#include "base/text/terminal_escaping.h"
#include "identity/cbor_map.h"
#include "identity/cose_key.h"
#include "identity/id_token_claims.h"
#include "identity/id_token_signature.h"
#include "identity/passkeys.h"
#include "identity/recovery_codes.h"
#include "identity/totp.h"
#include "identity/typed_code.h"

namespace parley {
namespace {

constexpr std::int64_t kLoginUnixTime_ms = 1'800'000'000'000;

// Returns valid client data for the challenge "abc" at https://a.example.
std::string passkey_client_data(const std::string& type) {
  return R"({"challenge": "YWJj", "origin": "https://a.example", "type": ")" + type + R"("})";
}

}  // namespace

void fuzz_passkey(std::string_view bytes) {
  const identity::RelyingParty party{.id = "a.example", .origin = "https://a.example"};
  if (const auto map = identity::read_cbor_map(bytes)) {
    base::ensure(map->encoded_bytes <= bytes.size(), "a map ends within its input");
  }
  if (const auto passkey =
          identity::verify_registration(party, "abc", passkey_client_data("webauthn.create"), bytes)) {
    base::ensure(passkey->credential_id.size() <= identity::kMaxCredentialIdBytes &&
                     identity::read_cose_key(passkey->public_key).has_value(),
                 "a registered passkey can be stored and used");
  }
  if (const auto key = identity::read_cose_key(bytes)) {
    std::ignore = identity::is_passkey_signature_valid(**key, "message", bytes);
  }
  for (const std::string& client_data : {passkey_client_data("webauthn.get"), std::string(bytes)}) {
    base::ensure(!identity::verify_assertion(party, "abc", bytes, {client_data, std::string(bytes), ""}),
                 "a response without a signature is refused");
  }
}

void fuzz_id_token(std::string_view bytes) {
  const std::string_view token = bytes.substr(0, bytes.find('\n'));
  base::ensure(!identity::verify_token_signature(token, {}), "no token is valid without a key");
  const auto json = identity::parse_json_object(bytes.substr(token.size()));
  if (!json) {
    return;
  }
  std::ignore = identity::verify_token_signature(token, identity::read_signing_keys(*json));
  if (identity::check_token_claims(*json, {.issuer = "https://a.example", .client_id = "chat"}, "abc",
                                   kLoginUnixTime_ms)) {
    const identity::Identity person = identity::make_identity(*json, *json);
    base::ensure(!person.subject.empty() && base::is_utf8(person.claims_json),
                 "accepted claims identify a person");
    std::ignore = person.has_claim(token, "admin");
  }
}

void fuzz_typed_code(std::string_view bytes) {
  const std::string normalized = identity::normalize_typed_code(bytes);
  const std::string secret(20, 's');
  base::ensure(identity::match_totp(secret, bytes, kLoginUnixTime_ms) ==
                       identity::match_totp(secret, normalized, kLoginUnixTime_ms) &&
                   identity::recovery_code_hash(bytes) == identity::recovery_code_hash(normalized),
               "a code has the same result as its normalized form");
}

}  // namespace parley
