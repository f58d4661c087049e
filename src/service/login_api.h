// LoginApi is the interface through which the service layer reaches the parts of logins that are not in the
// chat's state: the key that encrypts login secrets, and the single sign-on provider. The operations layer
// implements it.
//
// Thread-safe. No method blocks, and each calls `reply` exactly once, on any thread.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <string>

#include "base/error.h"
#include "identity/oidc_types.h"
#include "node/api/chat_node.h"

namespace parley::service {

struct LoginKey {
  std::array<std::uint8_t, 32> bytes{};
};

class LoginApi {
 public:
  template <class T>
  using Reply = std::move_only_function<void(base::Result<T>)>;

  virtual ~LoginApi() = default;

  // Replies with the login key, which is the same on every node. Fails with KEYS_UNREADABLE if the cluster's
  // keys cannot be decrypted.
  virtual void get_key(node::Deadline deadline, Reply<LoginKey> reply) = 0;

  // Each of the next three methods calls the corresponding method of identity::OidcClient. They report that
  // client's errors as SSO_REJECTED or SSO_UNAVAILABLE.
  virtual void check_provider(identity::OidcSettings settings, node::Deadline deadline,
                              Reply<void> reply) = 0;
  virtual void get_authorization_url(identity::OidcSettings settings, identity::LoginAttempt attempt,
                                     node::Deadline deadline, Reply<std::string> reply) = 0;
  // `network` is the client's network. `code` is the provider's authorization code. Anyone can send such a
  // code without logging in, so each network may have only a few of these calls in progress.
  virtual void redeem_code(identity::OidcSettings settings, identity::LoginAttempt attempt, std::string code,
                           std::string network, node::Deadline deadline, Reply<identity::Identity> reply) = 0;
};

}  // namespace parley::service
