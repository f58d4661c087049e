#include "operations/integrations.h"

#include <chrono>
#include <string>
#include <string_view>
#include <utility>

#include "health/delivery_diagnosis.h"
#include "operations/cluster/restore_guard.h"
#include "operations/health/api_messages.h"
#include "outbound/request_checks.h"

namespace parley::operations {
namespace {

constexpr std::string_view kDeliveryFindingsTopic = "delivery-findings";

// Push services require a contact in every request.
web_push::Contact placeholder_contact() { return *web_push::Contact::parse("mailto:parley@example.org"); }

}  // namespace

Integrations::Integrations(ClusterAccess& cluster, ChatAccess& chat, outbound::ConcurrentSender& sender,
                           IntegrationsSettings settings)
    : cluster_(cluster),
      settings_(std::move(settings)),
      keys_(cluster, settings_.keys, settings_.push_contact.value_or(placeholder_contact())),
      history_(cluster),
      delivery_(context(chat, sender), settings_.limits),
      test_pushes_(context(chat, sender)) {
  cluster.set_handler(
      std::string(kDeliveryFindingsTopic),
      [this](base::NodeId /*from*/, const auto& /*request*/) { return encode_own_findings(); });
}

DeliveryContext Integrations::context(ChatAccess& chat, outbound::ConcurrentSender& sender) {
  return {.cluster = cluster_,
          .chat = chat,
          .keys = keys_,
          .sender = sender,
          .history = history_,
          .monitor = monitor_,
          .wake = [this] { wake(); }};
}

void Integrations::start() {
  keys_thread_ = std::make_unique<TaskThread>("delivery-keys", keys_);
  const std::scoped_lock lock(thread_mutex_);
  delivery_thread_ = std::make_unique<TaskThread>("delivery", delivery_);
}

void Integrations::request_stop() {
  const std::scoped_lock lock(thread_mutex_);
  if (delivery_thread_) {
    delivery_thread_->request_stop();
    keys_thread_->request_stop();
  }
}

void Integrations::stop() {
  request_stop();
  key_workers_.stop();
  history_workers_.stop();
  keys_thread_.reset();
  // The thread is joined without the lock, because the task may be calling wake().
  std::unique_lock lock(thread_mutex_);
  std::unique_ptr<TaskThread> delivery_thread = std::move(delivery_thread_);
  lock.unlock();
  delivery_thread.reset();
}

void Integrations::wake() {
  const std::scoped_lock lock(thread_mutex_);
  if (delivery_thread_) {
    delivery_thread_->wake();
  }
}

void Integrations::get_push_key(node::Deadline deadline, Reply<std::string> reply) {
  serve_call(key_workers_, deadline, std::move(reply), [this]() -> base::Result<std::string> {
    const auto keys = keys_.get(node::ReadMode::stale);
    if (!keys) {
      return std::unexpected(keys.error());
    }
    return (*keys)->push_key();
  });
}

void Integrations::get_signing_secret(const chat::LinkHash& salt, node::Deadline deadline,
                                      Reply<std::string> reply) {
  serve_call(key_workers_, deadline, std::move(reply), [this, salt]() -> base::Result<std::string> {
    // Use a linearizable read, because a stale read could return keys that have just been replaced. The admin
    // sees the secret only once, and would be left with an invalid one.
    const auto keys = keys_.get(node::ReadMode::linearizable);
    if (!keys) {
      return std::unexpected(keys.error());
    }
    return (*keys)->signing_secret(salt).reveal();
  });
}

void Integrations::send_test_push(chat::PushSubscription subscription, node::Deadline deadline,
                                  Reply<service::DeliveryAttempt> reply) {
  key_workers_.submit(deadline, [this, subscription = std::move(subscription), deadline,
                                 reply = std::move(reply)](std::optional<base::Error> refusal) mutable {
    if (refusal) {
      reply(std::unexpected(*std::move(refusal)));
    } else {
      test_pushes_.send(subscription, deadline, std::move(reply));
    }
  });
}

void Integrations::list_deliveries(chat::HookId hook, node::Deadline deadline,
                                   Reply<v1::ListDeliveriesResponse> reply) {
  serve_call(history_workers_, deadline, std::move(reply), [this, hook] { return history_.collect(hook); });
}

void Integrations::record_post(chat::HookId hook, service::DeliveryAttempt attempt) {
  history_.record(hook, std::move(attempt));
}

std::expected<void, std::string> Integrations::check_url(const std::string& url) const {
  // This makes no DNS lookup. check_request() fills in the destination's addresses only if the URL's host is
  // an IP address, so only such a URL can be refused by check_addresses() below.
  const auto destination = outbound::check_request({.url = url, .source = outbound::UrlSource::api});
  if (!destination) {
    return std::unexpected(destination.error().message);
  }
  if (const auto permitted = outbound::check_addresses(*destination, settings_.allowed_networks);
      !permitted) {
    return std::unexpected(permitted.error().message);
  }
  return {};
}

v1::GetHealthResponse Integrations::findings() {
  v1::GetHealthResponse response;
  const base::NodeId leader = cluster_.status().leader;
  if (leader.is_none()) {
    return response;
  }
  const auto bytes = cluster_.ask(leader, kDeliveryFindingsTopic, {}, std::chrono::seconds(1));
  if (bytes && !response.ParseFromString(*bytes)) {
    response.Clear();
  }
  // A leader that returns UNIMPLEMENTED runs a release without push and webhooks.
  if (!bytes && bytes.error().code != base::Code::unimplemented) {
    *response.add_findings() = to_message(health::Finding{
        std::string(health::kUncheckedDeliverySubject), health::Health::warning,
        "pushes and calls to hooks were not checked, because the leader did not report on them",
        "check again; if this warning stays, see the leader's log"});
  }
  return response;
}

base::Result<std::string> Integrations::encode_own_findings() {
  const auto keys = keys_.state();
  if (!keys) {
    return std::unexpected(keys.error());
  }
  health::DeliveryState state = monitor_.state();
  state.keys = *keys;
  state.is_rehearsal = RestoreGuard(cluster_).is_rehearsal().value_or(false);
  state.has_placeholder_contact = !settings_.push_contact;
  v1::GetHealthResponse response;
  for (const health::Finding& finding : health::diagnose_delivery(state, cluster_.now_unix_s())) {
    *response.add_findings() = to_message(finding);
  }
  return response.SerializeAsString();
}

}  // namespace parley::operations
