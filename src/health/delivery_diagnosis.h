// The health checks of Web Push and outgoing webhooks. diagnose_delivery() is a pure function. All times are
// Unix times in seconds, and 0 means "never".
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "health/finding.h"

namespace parley::health {

inline constexpr std::string_view kPushSubject = "push";
inline constexpr std::string_view kWebhooksSubject = "webhooks";
// The subject of the warning that the leader did not send its findings. The subject must not be "push" or
// "webhooks", because the CLI takes a warning with either subject as proof that the cluster can decrypt its
// keys.
inline constexpr std::string_view kUncheckedDeliverySubject = "delivery";

// What the leader knows about the delivery of pushes and of calls to hooks.
struct DeliveryState {
  // The state of the record that holds the VAPID key and the root key.
  enum class Keys : std::uint8_t {
    absent,      // The record has not been created yet.
    sealed,      // The record is encrypted with the cluster key.
    unsealed,    // The record is not encrypted, as in a cluster without TLS.
    unreadable,  // The record is encrypted with a key that this cluster does not have.
  };
  struct FailingHook {
    std::uint64_t id = 0;
    std::string problem;  // The cause of the newest failure. May be empty.
  };

  Keys keys = Keys::absent;
  bool is_rehearsal = false;
  // True if no setting gives a contact address for the push services. Pushes then carry a placeholder
  // address.
  bool has_placeholder_contact = false;
  std::size_t subscriptions = 0;
  std::size_t failing_subscriptions = 0;  // Subscriptions with notices waiting after a failed push.
  std::size_t hooks = 0;                  // Outgoing hooks and slash commands.
  std::string push_problem;               // The cause of the newest failed push. May be empty.
  std::vector<FailingHook> failing_hooks;
  // How many messages have been dropped because they could not be delivered within 24 hours, and when the
  // last one was dropped.
  std::uint64_t expired = 0;
  std::int64_t last_expired_unix_s = 0;
};

// Returns no findings if `state.keys` is `absent` and the cluster has neither subscriptions nor outgoing
// hooks.
[[nodiscard]] std::vector<Finding> diagnose_delivery(const DeliveryState& state, std::int64_t now_unix_s);

}  // namespace parley::health
