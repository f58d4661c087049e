// IntegrationKeys are the cluster's two secrets for pushes, hooks and logins. The *VAPID key* identifies the
// cluster to push services. Each outgoing hook's signing secret is derived from the *root key* and the hook's
// salt, so the state stores only the salt and not the secret. The login key is also derived from the root
// key. Thread-safe.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "chat/model/access_types.h"
#include "web_push/contact.h"
#include "web_push/vapid.h"
#include "webhooks/request_signing.h"

namespace parley::operations {

class IntegrationKeys {
 public:
  static constexpr std::size_t kRootKeyBytes = 32;

  // Creates new random keys. `contact` is the e-mail address or URL at which a push service's operator can
  // reach the sender of the pushes. It is not part of encoded().
  [[nodiscard]] static std::shared_ptr<const IntegrationKeys> generate(const web_push::Contact& contact);
  // Returns null if `bytes` is not a result of encoded().
  [[nodiscard]] static std::shared_ptr<const IntegrationKeys> decode(std::string_view bytes,
                                                                     const web_push::Contact& contact);
  IntegrationKeys(std::string_view root_key, const web_push::VapidKey& vapid_key,
                  const web_push::Contact& contact);

  // Returns both secrets, unencrypted: the root key, followed by the VAPID key in PEM format.
  [[nodiscard]] const std::string& encoded() const { return encoded_; }
  // Returns the public half of the VAPID key, in base64url.
  [[nodiscard]] const std::string& push_key() const { return push_key_; }
  [[nodiscard]] web_push::VapidSigner& push_signer() const { return push_signer_; }
  // Derives a hook's signing secret from the root key and `salt`, which is the hook's `secret` column.
  [[nodiscard]] webhooks::SigningSecret signing_secret(const chat::LinkHash& salt) const;
  // Derives the 32-byte login key. It encrypts TOTP secrets, the single sign-on provider's client secret, and
  // the state of an unfinished login, which the client holds between steps.
  [[nodiscard]] std::string login_key() const;

 private:
  const std::string encoded_;
  const std::string push_key_;
  mutable web_push::VapidSigner push_signer_;
};

using KeysPtr = std::shared_ptr<const IntegrationKeys>;

}  // namespace parley::operations
