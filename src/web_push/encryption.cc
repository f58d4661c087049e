#include "web_push/encryption.h"

#include "base/ensure.h"
#include "tls/openssl.h"
#include "tls/symmetric_crypto.h"

namespace parley::web_push {
namespace {

// The zero bytes are part of these labels.
using std::string_view_literals::operator""sv;
constexpr std::string_view kKeyMaterialLabel = "WebPush: info\0"sv;
constexpr std::string_view kContentKeyLabel = "Content-Encoding: aes128gcm\0"sv;
constexpr std::string_view kNonceLabel = "Content-Encoding: nonce\0"sv;

constexpr std::size_t kKeyMaterialBytes = 32;
constexpr std::string_view kRecordSize = "\x00\x00\x10\x00"sv;  // 4,096 as a big-endian number.
constexpr char kLastRecordDelimiter = '\x02';

static_assert(kEncryptionOverheadBytes == kSaltBytes + kRecordSize.size() + 1 + tls::kP256PublicKeyBytes +
                                              sizeof kLastRecordDelimiter + tls::kGcmTagBytes);

// Combines the result of the key agreement with the subscription's auth secret (RFC 8291, section 3.3).
std::string derive_key_material(const Subscription& subscription, const tls::EcdhKey& own_key) {
  const auto shared_secret = own_key.shared_secret(subscription.public_key());
  base::ensure(shared_secret.has_value(), "a subscription has a valid public key");
  const std::string info = std::string(kKeyMaterialLabel) + subscription.public_key() + own_key.public_key();
  return tls::hkdf_sha256(*shared_secret, subscription.auth_secret(), info, kKeyMaterialBytes);
}

// The header of RFC 8188, section 2.1. Its key id is the sender's public key, preceded by the length.
std::string content_encoding_header(const EphemeralKeys& ephemeral) {
  return ephemeral.salt + std::string(kRecordSize) + char{tls::kP256PublicKeyBytes} +
         ephemeral.key.public_key();
}

}  // namespace

EphemeralKeys EphemeralKeys::generate() {
  return {.key = tls::EcdhKey::generate(), .salt = tls::random_bytes(kSaltBytes)};
}

std::string encrypt(const Subscription& subscription, std::string_view plaintext,
                    const EphemeralKeys& ephemeral) {
  base::ensure(plaintext.size() <= kMaxPlaintextBytes, "a push fits into one record");
  base::ensure(ephemeral.salt.size() == kSaltBytes, "the salt has 16 bytes");
  const std::string material = derive_key_material(subscription, ephemeral.key);
  const std::string key = tls::hkdf_sha256(material, ephemeral.salt, kContentKeyLabel, tls::kAes128KeyBytes);
  const std::string nonce = tls::hkdf_sha256(material, ephemeral.salt, kNonceLabel, tls::kGcmNonceBytes);
  return content_encoding_header(ephemeral) +
         tls::encrypt_aes128_gcm(key, nonce, std::string(plaintext) + kLastRecordDelimiter);
}

}  // namespace parley::web_push
