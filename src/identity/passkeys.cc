#include "identity/passkeys.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>

#include "base/byte_reader.h"
#include "base/text/ascii_case.h"
#include "identity/cbor_map.h"
#include "identity/cose_key.h"
#include "identity/json_fields.h"
#include "outbound/destination.h"
#include "tls/base64url.h"

namespace parley::identity {
namespace {

constexpr std::size_t kMaxResponseFieldBytes = 32 * 1024;

// The layout of authenticator data (WebAuthn, section 6.1).
constexpr std::size_t kPartyHashBytes = 32;
constexpr std::size_t kAaguidBytes = 16;
constexpr unsigned kFlagUserPresent = 0x01;
constexpr unsigned kFlagBackupEligible = 0x08;
constexpr unsigned kFlagBackedUp = 0x10;
constexpr unsigned kFlagHasCredential = 0x40;
constexpr unsigned kFlagHasExtensions = 0x80;

std::unexpected<Error> malformed_passkey_response() {
  return invalid("The passkey's response is malformed or too large.");
}

Result<void> check_client_data(const RelyingParty& party, std::string_view challenge, std::string_view type,
                               std::string_view json) {
  const auto data = parse_json_object(json);
  if (!data || text_member(*data, "type") != type) {
    return malformed_passkey_response();
  }
  if (challenge.empty() || text_member(*data, "challenge") != tls::base64url(challenge)) {
    return invalid("The passkey responded to a different challenge. Try again.");
  }
  if (text_member(*data, "origin") != party.origin) {
    return invalid(
        fmt::format("The passkey was used at a different address. Open {} and try again.", party.origin));
  }
  if (member(*data, "crossOrigin") == Json(true) || !member(*data, "topOrigin").is_null()) {
    return invalid("The passkey was used in a frame of another website. Open the chat in its own tab.");
  }
  return {};
}

// The credential id and the public key of the result are empty if the data contains no credential.
Result<Passkey> read_authenticator_data(const RelyingParty& party, std::string_view bytes) {
  base::ByteReader reader(bytes);
  const auto take_cbor_map = [&] {
    const auto map = read_cbor_map(bytes.substr(bytes.size() - reader.left_bytes()));
    return reader.take_bytes(map ? map->encoded_bytes : 0);
  };
  const std::string_view party_hash = reader.take_bytes(kPartyHashBytes);
  const unsigned flags = reader.take<std::uint8_t>();
  Passkey passkey{.sign_count = std::byteswap(reader.take<std::uint32_t>())};
  if ((flags & kFlagHasCredential) != 0) {
    std::ignore = reader.take_bytes(kAaguidBytes);
    passkey.credential_id = reader.take_bytes(std::byteswap(reader.take<std::uint16_t>()));
    passkey.public_key = take_cbor_map();
  }
  if ((flags & kFlagHasExtensions) != 0 && take_cbor_map().empty()) {
    return malformed_passkey_response();
  }
  if (!reader.is_done() || (flags & (kFlagBackupEligible | kFlagBackedUp)) == kFlagBackedUp) {
    return malformed_passkey_response();
  }
  if (party_hash != tls::sha256(party.id)) {
    return invalid(fmt::format("The passkey does not belong to {}.", party.id));
  }
  if ((flags & kFlagUserPresent) == 0) {
    return invalid("The passkey did not confirm that you were present. Try again.");
  }
  return passkey;
}

}  // namespace

Result<RelyingParty> relying_party_of(std::string_view origin) {
  const auto url = outbound::parse_destination(std::string(origin));
  if (!url) {
    return invalid("Passkeys need a web address such as https://chat.example.org.");
  }
  if (url->is_host_numeric) {
    return invalid("Passkeys do not work at an IP address. Open the chat by its host name.");
  }
  const std::string host = base::to_lower_ascii(url->host);
  if (!url->is_https && host != "localhost" && !host.ends_with(".localhost")) {
    return invalid("Passkeys need HTTPS, except on localhost.");
  }
  const std::string port = url->port == (url->is_https ? "443" : "80") ? "" : ":" + url->port;
  return RelyingParty{.id = host, .origin = (url->is_https ? "https://" : "http://") + host + port};
}

Result<Passkey> verify_registration(const RelyingParty& party, std::string_view challenge,
                                    std::string_view client_data_json, std::string_view attestation_object) {
  if (std::max(client_data_json.size(), attestation_object.size()) > kMaxResponseFieldBytes) {
    return malformed_passkey_response();
  }
  if (const auto checked = check_client_data(party, challenge, "webauthn.create", client_data_json);
      !checked) {
    return std::unexpected(checked.error());
  }
  const auto attestation = read_cbor_map(attestation_object);
  if (!attestation || attestation->encoded_bytes != attestation_object.size()) {
    return malformed_passkey_response();
  }
  auto passkey = read_authenticator_data(party, attestation->bytes("authData"));
  if (!passkey) {
    return passkey;
  }
  if (passkey->credential_id.empty() || passkey->credential_id.size() > kMaxCredentialIdBytes ||
      passkey->public_key.size() > kMaxPublicKeyBytes) {
    return malformed_passkey_response();
  }
  if (const auto key = read_cose_key(passkey->public_key); !key) {
    return std::unexpected(key.error());
  }
  return passkey;
}

Result<std::uint32_t> verify_assertion(const RelyingParty& party, std::string_view challenge,
                                       std::string_view public_key, const Assertion& assertion) {
  const auto& [client_data_json, authenticator_data, signature] = assertion;
  if (std::max({client_data_json.size(), authenticator_data.size(), signature.size(), public_key.size()}) >
      kMaxResponseFieldBytes) {
    return malformed_passkey_response();
  }
  if (const auto checked = check_client_data(party, challenge, "webauthn.get", client_data_json); !checked) {
    return std::unexpected(checked.error());
  }
  const auto data = read_authenticator_data(party, authenticator_data);
  if (!data) {
    return std::unexpected(data.error());
  }
  const auto key = read_cose_key(public_key);
  if (!key) {
    return std::unexpected(key.error());
  }
  if (!is_passkey_signature_valid(**key, authenticator_data + tls::sha256(client_data_json), signature)) {
    return invalid("The passkey's signature is not valid.");
  }
  return data->sign_count;
}

}  // namespace parley::identity
