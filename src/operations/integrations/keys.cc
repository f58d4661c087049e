#include "operations/integrations/keys.h"

#include <sodium.h>

#include <array>
#include <utility>

#include "base/ensure.h"
#include "tls/symmetric_crypto.h"

namespace parley::operations {

KeysPtr IntegrationKeys::generate(const web_push::Contact& contact) {
  base::ensure(sodium_init() >= 0, "libsodium must initialize");
  std::string root_key(kRootKeyBytes, '\0');
  randombytes_buf(root_key.data(), root_key.size());
  return std::make_shared<const IntegrationKeys>(root_key, web_push::VapidKey::generate(), contact);
}

KeysPtr IntegrationKeys::decode(std::string_view bytes, const web_push::Contact& contact) {
  if (bytes.size() <= kRootKeyBytes) {
    return nullptr;
  }
  const auto vapid_key = web_push::VapidKey::from_pem(std::string(bytes.substr(kRootKeyBytes)));
  if (!vapid_key) {
    return nullptr;
  }
  return std::make_shared<const IntegrationKeys>(bytes.substr(0, kRootKeyBytes), *vapid_key, contact);
}

IntegrationKeys::IntegrationKeys(std::string_view root_key, const web_push::VapidKey& vapid_key,
                                 const web_push::Contact& contact)
    : encoded_(std::string(root_key) + vapid_key.private_key_pem()),
      push_key_(vapid_key.public_key()),
      push_signer_(vapid_key, contact) {}

// Each hook's server stores this secret to verify calls, so changing the derivation would break every
// existing outgoing hook and slash command.
webhooks::SigningSecret IntegrationKeys::signing_secret(const chat::LinkHash& salt) const {
  constexpr std::size_t kSecretBytes = 32;
  const std::string key =
      tls::hkdf_sha256(std::string_view(encoded_).substr(0, kRootKeyBytes),
                       std::string(salt.bytes.begin(), salt.bytes.end()), "Parley webhook 1", kSecretBytes);
  std::array<char, 2 * kSecretBytes> base64{};
  sodium_bin2base64(base64.data(), base64.size(), reinterpret_cast<const unsigned char*>(key.data()),
                    key.size(), sodium_base64_VARIANT_ORIGINAL);
  auto secret = webhooks::SigningSecret::parse(std::string("whsec_") + base64.data());
  base::ensure(secret.has_value(), "a derived signing secret is valid");
  return *std::move(secret);
}

// The state holds secrets that are encrypted with this key, so the derivation must not change.
std::string IntegrationKeys::login_key() const {
  constexpr std::size_t kLoginKeyBytes = 32;
  return tls::hkdf_sha256(std::string_view(encoded_).substr(0, kRootKeyBytes), "logins", "Parley login key 1",
                          kLoginKeyBytes);
}

}  // namespace parley::operations
