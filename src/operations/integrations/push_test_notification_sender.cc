#include "operations/integrations/push_test_notification_sender.h"

#include <algorithm>
#include <chrono>
#include <string>

#include "base/text/terminal_escaping.h"
#include "operations/cluster/restore_guard.h"
#include "operations/integrations/push_content.h"
#include "web_push/response.h"

namespace parley::operations {
namespace {

base::Result<KeysPtr> keys_for_test_push(const DeliveryContext& context) {
  const auto is_rehearsal = RestoreGuard(context.cluster).is_rehearsal();
  if (!is_rehearsal) {
    return std::unexpected(is_rehearsal.error());
  }
  if (*is_rehearsal) {
    return std::unexpected(base::refused(base::Code::failed_precondition, "RESTORE_UNCONFIRMED",
                                         "This cluster was restored, and sends no pushes until the operator "
                                         "runs parley cluster confirm-restore."));
  }
  return context.keys.get(node::ReadMode::linearizable);
}

// Returns a timeout for the request to the push service. If enough time is left, the timeout ends before
// `deadline`, the deadline of the client's call. The client then receives the reason why the push failed,
// instead of a timeout of its own call.
std::chrono::milliseconds timeout_before(node::Deadline deadline) {
  constexpr std::chrono::milliseconds kTimeToRespond{500};
  const auto left =
      std::chrono::floor<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
  return std::max(left - kTimeToRespond, kTimeToRespond);
}

}  // namespace

void PushTestNotificationSender::send(const chat::PushSubscription& subscription, node::Deadline deadline,
                                      Reply reply) {
  const auto keys = keys_for_test_push(context_);
  if (!keys) {
    reply(std::unexpected(keys.error()));
    return;
  }
  const delivery::Now started = context_.chat.now();
  if (const auto admitted = admit(subscription.id, started.steady_ms); !admitted) {
    reply(std::unexpected(admitted.error()));
    return;
  }
  const chat::PushTarget& target = subscription.target;
  const chat::EndReceiver ending{.receiver = subscription.id, .version = subscription.version};
  if (target.server_key != (*keys)->push_key()) {
    context_.chat.end_receiver(ending);
    finish({.at_unix_ms = started.unix_ms, .problem = std::string(kOutdatedSubscription)}, std::move(reply));
    return;
  }
  // Use a short time to live, because a test push that arrived much later would only confuse the user.
  auto request = make_push_request(target, test_notification_for(target), **keys, started.unix_ms / 1'000,
                                   {.time_to_live = std::chrono::minutes(5)});
  if (!request) {
    finish({.at_unix_ms = started.unix_ms, .problem = request.error()}, std::move(reply));
    return;
  }
  request->timeout = std::min(request->timeout, timeout_before(deadline));
  auto on_response = [this, started, ending, reply = std::move(reply)](const auto& result) mutable {
    const delivery::Now now = context_.chat.now();
    const web_push::PushResult response = web_push::classify(result, now.unix_ms / 1'000);
    if (response.outcome == web_push::PushOutcome::subscription_gone) {
      context_.chat.end_receiver(ending);
    }
    finish({.at_unix_ms = started.unix_ms,
            .has_succeeded = response.outcome == web_push::PushOutcome::accepted,
            .http_status = response.status,
            .duration_ms = static_cast<std::uint32_t>(now.steady_ms - started.steady_ms),
            .problem = base::escape_line(response.message)},
           std::move(reply));
  };
  context_.sender.start(*std::move(request), {}, std::move(on_response));
}

base::Result<void> PushTestNotificationSender::admit(chat::SubscriptionId subscription,
                                                     std::int64_t steady_ms) {
  const std::scoped_lock lock(mutex_);
  std::erase_if(recent_tests_ms_,
                [&](const auto& test) { return steady_ms - test.second >= kMinTestInterval_ms; });
  const bool is_too_soon = recent_tests_ms_.contains(subscription);
  if (is_too_soon || running_tests_ >= kMaxRunningTests) {
    base::Error error =
        base::refused(base::Code::resource_exhausted, "RATE_LIMITED",
                      is_too_soon ? "This device was just tested. Try again in 2 seconds."
                                  : "Too many test pushes are in progress. Try again shortly.");
    error.retry_after_ms = static_cast<std::uint32_t>(kMinTestInterval_ms);
    return std::unexpected(std::move(error));
  }
  recent_tests_ms_.emplace(subscription, steady_ms);
  ++running_tests_;
  return {};
}

void PushTestNotificationSender::finish(const service::DeliveryAttempt& attempt, Reply reply) {
  {
    const std::scoped_lock lock(mutex_);
    --running_tests_;
  }
  context_.history.record(chat::HookId(), attempt);
  reply(attempt);
}

}  // namespace parley::operations
