// PushTestNotificationSender sends the test notifications that users request. A test push leaves from the
// node that got the call, and is not retried, so the user sees the push service's response at once. A user
// chooses a subscription's URL, and could thus use test pushes to flood a server. So this class limits how
// often one subscription can be tested, and how many test pushes run at once. Thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <utility>

#include "operations/integrations/push_and_hook_sender.h"
#include "service/integrations_api.h"

namespace parley::operations {

class PushTestNotificationSender {
 public:
  using Reply = service::IntegrationsApi::Reply<service::DeliveryAttempt>;

  static constexpr std::size_t kMaxRunningTests = 16;
  static constexpr std::int64_t kMinTestInterval_ms = 2'000;  // For one subscription.

  // This object must outlive the requests that it has started through `context.sender`.
  explicit PushTestNotificationSender(DeliveryContext context) : context_(std::move(context)) {}

  // Blocks while it reads the state, but does not wait for the push service. Calls `reply` with the result.
  void send(const chat::PushSubscription& subscription, node::Deadline deadline, Reply reply);

 private:
  // Counts a test as running, unless a limit forbids it.
  [[nodiscard]] base::Result<void> admit(chat::SubscriptionId subscription, std::int64_t steady_ms);
  void finish(const service::DeliveryAttempt& attempt, Reply reply);

  const DeliveryContext context_;
  std::mutex mutex_;  // Guards the members below.
  // The steady-clock time of each subscription's last test push, kept only if it is recent. admit() uses
  // these times to enforce kMinTestInterval_ms.
  std::map<chat::SubscriptionId, std::int64_t> recent_tests_ms_;
  std::size_t running_tests_ = 0;
};

}  // namespace parley::operations
