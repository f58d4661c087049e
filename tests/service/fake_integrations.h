// FakeIntegrations stands in for the operations layer in tests of the service and the gateway. It answers
// each call at once, and makes no outgoing requests. It records the posts to incoming hooks, and counts the
// calls that need the cluster's keys (get_push_key() and get_signing_secret()). Thread-safe.
#pragma once

#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "base/hex.h"
#include "parley/v1/api.pb.h"
#include "service/integrations_api.h"

namespace parley::test {

class FakeIntegrations : public service::IntegrationsApi {
 public:
  static constexpr const char* kPushKey = "fake-push-key";
  using Post = std::pair<chat::HookId, service::DeliveryAttempt>;

  static std::string signing_secret_of(const chat::LinkHash& salt) {
    return "whsec_" + base::to_hex(std::string(salt.bytes.begin(), salt.bytes.end()));
  }

  void get_push_key(node::Deadline /*deadline*/, Reply<std::string> reply) override {
    reply(use_keys(kPushKey));
  }

  void get_signing_secret(const chat::LinkHash& salt, node::Deadline /*deadline*/,
                          Reply<std::string> reply) override {
    reply(use_keys(signing_secret_of(salt)));
  }

  // Always reports a failure. It puts the subscription's endpoint into the field `problem`, so that a test
  // can see which subscription was chosen.
  void send_test_push(chat::PushSubscription subscription, node::Deadline /*deadline*/,
                      Reply<service::DeliveryAttempt> reply) override {
    reply(service::DeliveryAttempt{.http_status = 403, .problem = std::move(subscription.target.endpoint)});
  }

  void list_deliveries(chat::HookId hook, node::Deadline /*deadline*/,
                       Reply<v1::ListDeliveriesResponse> reply) override {
    v1::ListDeliveriesResponse response;
    for (const auto& [posted_to, attempt] : posts()) {
      if (posted_to == hook) {
        response.add_deliveries()->set_succeeded(attempt.has_succeeded);
      }
    }
    reply(std::move(response));
  }

  void record_post(chat::HookId hook, service::DeliveryAttempt attempt) override {
    const std::scoped_lock lock(mutex_);
    posts_.emplace_back(hook, std::move(attempt));
  }

  [[nodiscard]] std::expected<void, std::string> check_url(const std::string& url) const override {
    if (!url.starts_with("https://") || url.contains("private.example")) {
      return std::unexpected("the address is not allowed");
    }
    return {};
  }

  // Makes the methods that need the cluster's keys fail with KEYS_UNREADABLE.
  void lose_keys() {
    const std::scoped_lock lock(mutex_);
    are_keys_lost_ = true;
  }

  [[nodiscard]] std::vector<Post> posts() const {
    const std::scoped_lock lock(mutex_);
    return posts_;
  }

  [[nodiscard]] int key_uses() const {
    const std::scoped_lock lock(mutex_);
    return key_uses_;
  }

 private:
  base::Result<std::string> use_keys(std::string result) {
    const std::scoped_lock lock(mutex_);
    ++key_uses_;
    if (are_keys_lost_) {
      return std::unexpected(base::refused(base::Code::failed_precondition, "KEYS_UNREADABLE", "No keys."));
    }
    return result;
  }

  mutable std::mutex mutex_;
  std::vector<Post> posts_;
  int key_uses_ = 0;
  bool are_keys_lost_ = false;
};

}  // namespace parley::test
