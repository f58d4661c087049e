// The handlers of PushService: GetPushKey, SubscribePush, UnsubscribePush, ListPushDevices and SendTestPush.
#include <algorithm>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "base/net/web_address.h"
#include "base/text/trim_and_split.h"
#include "chat/model/integration_types.h"
#include "service/auth/authorized_reads.h"
#include "service/auth/authorized_writes.h"
#include "service/auth/bearer_token.h"
#include "service/auth/state_format_gate.h"
#include "service/encoding/api_conversion.h"
#include "service/handlers.h"
#include "service/handlers/integration_calls.h"
#include "web_push/notification.h"
#include "web_push/subscription.h"
#include "web_push/url.h"

namespace parley::service {
namespace {

base::Error subscription_error(const web_push::SubscriptionError& problem) {
  auto error = base::refused(base::Code::invalid_argument, "INVALID_SUBSCRIPTION", problem.message);
  switch (problem.field) {
    case web_push::SubscriptionField::endpoint:
      error.field = "endpoint";
      break;
    case web_push::SubscriptionField::p256dh:
      error.field = "p256dh";
      break;
    case web_push::SubscriptionField::auth:
      error.field = "auth";
      break;
  }
  return error;
}

// Returns whether pushes can link to `url`, the web app's address. The check encodes a trial push, so that no
// subscription is stored whose pushes cannot be built. A real push appends a fragment to the URL, and the
// whole link must fit a size limit when it is encoded as JSON. Double quotes and backslashes are refused,
// because each takes two bytes in JSON, which could leave no space for the fragment.
bool is_app_url(const std::string& url) {
  return url.size() <= chat::kMaxAppUrlBytes && url.ends_with('/') &&
         url.find_first_of("?#\"\\") == std::string::npos &&
         web_push::encode_notification({.title = "Parley", .navigate = url}, web_push::SizeLimit::normal)
             .has_value();
}

base::Result<chat::PushTarget> check_push_target(const v1::SubscribePushRequest& request) {
  const auto subscription =
      web_push::Subscription::parse(request.endpoint(), request.p256dh(), request.auth());
  if (!subscription) {
    return std::unexpected(subscription_error(subscription.error()));
  }
  // Remove any "=" padding, which some client libraries add to base64url. `server_key` is later compared with
  // the key that GetPushKey returns, and that key is not padded.
  std::string_view server_key = base::trimmed(request.server_key());
  server_key = server_key.substr(0, server_key.find_last_not_of('=') + 1);
  if (auto error = first_error(
          check_field(!server_key.empty(), "server_key", "the key that GetPushKey returned"),
          check_field(is_app_url(request.app_url()), "app_url",
                      "an http:// or https:// URL of at most 256 ASCII characters that ends with a slash"),
          check_time_zone("time_zone", request.time_zone()))) {
    return std::unexpected(*std::move(error));
  }
  return chat::PushTarget{.endpoint = subscription->endpoint(),
                          .public_key = subscription->public_key(),
                          .auth_secret = subscription->auth_secret(),
                          .server_key = std::string(server_key),
                          .app_url = request.app_url(),
                          .time_zone = request.time_zone(),
                          .hides_text = request.hide_text()};
}

// Returns the node's IntegrationsApi if `account` may use push now.
base::Result<IntegrationsApi*> check_push_access(const CallBase& call, chat::Reader& reader,
                                                 chat::AccountId account) {
  const auto is_bot = reader.is_bot(account);
  const auto settings = reader.integration_settings();
  if (auto error = first_error(check_format(call, kIntegrationsFormat), is_bot, settings)) {
    return std::unexpected(*std::move(error));
  }
  if (*is_bot || !settings->is_push_enabled) {
    return std::unexpected(
        chat::error_of(*is_bot ? chat::Verdict::not_for_bots : chat::Verdict::push_disabled));
  }
  return integrations_of(call);
}

using PushQuery = std::move_only_function<void(chat::Reader&, chat::AccountId caller, IntegrationsApi&)>;

// Runs `query` linearizably if the caller may use push, and fails the call otherwise.
void read_as_push_user(const CallBasePtr& call, PushQuery query) {
  read_as_session(call, false,
                  [call, query = std::move(query)](chat::Reader& reader, const chat::SessionInfo& caller,
                                                   const node::AsOf&) mutable {
                    const auto integrations = check_push_access(*call, reader, caller.account);
                    if (!fail_if_error(*call, integrations)) {
                      query(reader, caller.account, **integrations);
                    }
                  });
}

base::Result<void> check_server_key(const std::string& subscribed_key, const base::Result<std::string>& key) {
  if (!key) {
    return std::unexpected(key.error());
  }
  if (*key == subscribed_key) {
    return {};
  }
  auto error = base::refused(base::Code::failed_precondition, "PUSH_KEY_CHANGED",
                             "The browser subscribed with a key that this chat does not use. Subscribe again "
                             "with the key that GetPushKey returns.");
  error.field = "server_key";
  return std::unexpected(std::move(error));
}

bool is_callers_session(const CallBase& call, const chat::SessionHash& session) {
  return session_from_token(call.node(), call.authorization()) == session;
}

void fill_push_device(const CallBase& call, const chat::PushDevice& device, v1::PushDevice& out) {
  const chat::PushSubscription& subscription = device.subscription;
  out.set_id(subscription.id.value());
  out.set_session_id(format_session_id(chat::session_id_of(subscription.session)));
  out.set_device(device.device);
  // The endpoint's path identifies the device and is a secret, so only the origin is returned.
  if (const auto server = web_push::server_of_https_url(subscription.target.endpoint)) {
    out.set_push_service(base::origin_of(base::WebScheme::https, *server));
  }
  out.set_hide_text(subscription.target.hides_text);
  out.set_current(is_callers_session(call, subscription.session));
}

// Returns the subscription `id` of `account`. If `id` is none, returns the subscription of the caller's
// session.
base::Result<chat::PushSubscription> find_own_subscription(const CallBase& call, chat::Reader& reader,
                                                           chat::AccountId account, chat::SubscriptionId id) {
  const auto devices = reader.push_devices(account);
  if (!devices) {
    return std::unexpected(devices.error());
  }
  for (const chat::PushDevice& device : *devices) {
    if (id.is_none() ? is_callers_session(call, device.subscription.session) : device.subscription.id == id) {
      return device.subscription;
    }
  }
  return std::unexpected(base::refused(base::Code::not_found, "SUBSCRIPTION_NOT_FOUND",
                                       "That device does not receive push notifications. Turn them on in the "
                                       "web app's settings on the device."));
}

}  // namespace

void get_push_key(const CallPtr<v1::GetPushKeyRequest, v1::GetPushKeyResponse>& call) {
  read_as_push_user(call, [call](chat::Reader&, chat::AccountId, IntegrationsApi& integrations) {
    integrations.get_push_key(call->deadline(), [call](const base::Result<std::string>& key) {
      if (!fail_if_error(*call, key)) {
        call->response().set_server_key(*key);
        call->succeed();
      }
    });
  });
}

void subscribe_push(const CallPtr<v1::SubscribePushRequest, v1::SubscribePushResponse>& call) {
  const auto checked = check_push_target(call->request());
  if (fail_if_error(*call, checked)) {
    return;
  }
  read_as_push_user(
      call, [call, target = *checked](chat::Reader&, chat::AccountId, IntegrationsApi& integrations) {
        if (fail_if_error(*call, check_outgoing_url(*call, "endpoint", target.endpoint))) {
          return;
        }
        integrations.get_push_key(call->deadline(), [call, target](const base::Result<std::string>& key) {
          if (!fail_if_error(*call, check_server_key(target.server_key, key))) {
            write_session_command(call, chat::SubscribePush{.target = target});
          }
        });
      });
}

void unsubscribe_push(const CallPtr<v1::UnsubscribePushRequest, v1::UnsubscribePushResponse>& call) {
  write_session_command(call, chat::UnsubscribePush{});
}

void list_push_devices(const CallPtr<v1::ListPushDevicesRequest, v1::ListPushDevicesResponse>& call) {
  read_as_session(call, false,
                  [call](chat::Reader& reader, const chat::SessionInfo& caller, const node::AsOf& as_of) {
                    const auto devices = reader.push_devices(caller.account);
                    const auto settings = reader.integration_settings();
                    if (fail_if_error(*call, devices, settings)) {
                      return;
                    }
                    for (const chat::PushDevice& device : *devices) {
                      fill_push_device(*call, device, *call->response().add_devices());
                    }
                    call->response().set_push_enabled(settings->is_push_enabled);
                    call->succeed(as_of);
                  });
}

void send_test_push(const CallPtr<v1::SendTestPushRequest, v1::SendTestPushResponse>& call) {
  if (fail_if_error(*call, check_id("device_id", call->request().device_id()))) {
    return;
  }
  read_as_push_user(
      call, [call](chat::Reader& reader, chat::AccountId caller, IntegrationsApi& integrations) {
        auto subscription =
            find_own_subscription(*call, reader, caller, chat::SubscriptionId(call->request().device_id()));
        if (fail_if_error(*call, subscription)) {
          return;
        }
        auto on_sent = [call](const base::Result<DeliveryAttempt>& attempt) {
          if (!fail_if_error(*call, attempt)) {
            v1::Delivery& delivery = *call->response().mutable_delivery();
            convert(*attempt, delivery);
            delivery.set_node_id(call->node().status().self.value());
            call->succeed();
          }
        };
        integrations.send_test_push(*std::move(subscription), call->deadline(), std::move(on_sent));
      });
}

}  // namespace parley::service
