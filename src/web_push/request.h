// Builds the HTTP request that hands one notification to a push service (RFC 8030, section 5). Any thread may
// call this function.
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <string>

#include "outbound/request.h"
#include "web_push/notification.h"
#include "web_push/subscription.h"
#include "web_push/vapid.h"

namespace parley::web_push {

// A device that saves power may delay every push that is not of high urgency.
enum class Urgency : std::uint8_t { very_low, low, normal, high };

struct PushOptions {
  // How long the push service keeps the push for a device that is offline. The value is clamped to between
  // one second and 28 days. The minimum is not zero, because the service would then drop the push unless the
  // device is connected.
  std::chrono::seconds time_to_live = std::chrono::hours(24);
  Urgency urgency = Urgency::high;
  SizeLimit size_limit = SizeLimit::normal;
};

// Returns a request to which the address rules of the outbound layer apply, because a user supplied the
// endpoint. Fails only if encode_notification() rejects the notification.
[[nodiscard]] std::expected<outbound::Request, std::string> build_request(const Subscription& subscription,
                                                                          const Notification& notification,
                                                                          VapidSigner& signer,
                                                                          std::int64_t now_unix_s,
                                                                          const PushOptions& options = {});

}  // namespace parley::web_push
