// IntegrationsApi is the interface through which the service layer reaches the parts of push and webhooks
// that are not in the replicated chat state: the keys, outgoing requests, and the recent deliveries. The
// operations layer implements it. The service checks the caller's permissions before it calls a method.
//
// Thread-safe. No method blocks, and a method that takes `reply` calls it exactly once, on any thread.
#pragma once

#include <expected>
#include <functional>
#include <string>

#include "base/error.h"
#include "chat/model/integration_types.h"
#include "node/api/chat_node.h"
#include "service/encoding/delivery_attempt.h"

namespace parley::v1 {
class ListDeliveriesResponse;
}  // namespace parley::v1

namespace parley::service {

class IntegrationsApi {
 public:
  template <class T>
  using Reply = std::move_only_function<void(base::Result<T>)>;

  virtual ~IntegrationsApi() = default;

  // Replies with the public VAPID key in base64url. This method and the next create the cluster's keys if
  // they do not exist yet, and fail with KEYS_UNREADABLE if the keys cannot be decrypted.
  virtual void get_push_key(node::Deadline deadline, Reply<std::string> reply) = 0;
  // Replies with a hook's signing secret, as text that begins with "whsec_". The signing secret is derived
  // from the root key and `salt`. Pass the hook's `Hook::secret` field as `salt`.
  virtual void get_signing_secret(const chat::LinkHash& salt, node::Deadline deadline,
                                  Reply<std::string> reply) = 0;

  // Sends a test notification from this node, even during quiet hours. Fails with RATE_LIMITED within 2
  // seconds of the subscription's previous test, or if 16 tests are in progress.
  virtual void send_test_push(chat::PushSubscription subscription, node::Deadline deadline,
                              Reply<DeliveryAttempt> reply) = 0;

  // Collects a hook's recent deliveries from all reachable nodes. If `hook` is none, collects the failed
  // pushes.
  virtual void list_deliveries(chat::HookId hook, node::Deadline deadline,
                               Reply<v1::ListDeliveriesResponse> reply) = 0;
  // Records a post to an incoming hook in this node's list of recent deliveries.
  virtual void record_post(chat::HookId hook, DeliveryAttempt attempt) = 0;

  // Checks a URL that a user has entered: its syntax, that it uses HTTPS, and the address rules if its host
  // is an IP address. Makes no DNS lookup. The error is a human-readable message, and never contains the
  // URL's path.
  [[nodiscard]] virtual std::expected<void, std::string> check_url(const std::string& url) const = 0;
};

}  // namespace parley::service
