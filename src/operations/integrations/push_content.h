// Builds what a push says, and the request that carries it. Any thread may call these functions.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

#include "chat/model/delivery_types.h"
#include "operations/integrations/keys.h"
#include "outbound/request.h"
#include "web_push/notification.h"
#include "web_push/request.h"

namespace parley::operations {

// Describes a subscription whose `server_key` is not the cluster's VAPID key. No push can reach it.
inline constexpr std::string_view kOutdatedSubscription =
    "the device subscribed with a key that has been replaced; it subscribes again when the web app is opened";

// Returns true if the account's quiet hours include the given time. Quiet hours are stored with a time zone,
// and apply in that zone. If this node does not know that zone, it uses the device's zone, or failing that
// UTC.
[[nodiscard]] bool is_quiet_time(const chat::DuePush& push, std::int64_t now_unix_s);

// The title has the same form as in the notifications that an open tab shows (web/src/model/notifier.ts).
[[nodiscard]] web_push::Notification notification_for(const chat::DuePush& push);
[[nodiscard]] web_push::Notification test_notification_for(const chat::PushTarget& target);

// Encrypts the notification for the device. The error is a message for people.
[[nodiscard]] std::expected<outbound::Request, std::string> make_push_request(
    const chat::PushTarget& target, const web_push::Notification& notification, const IntegrationKeys& keys,
    std::int64_t now_unix_s, const web_push::PushOptions& options);

}  // namespace parley::operations
