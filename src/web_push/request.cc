#include "web_push/request.h"

#include <algorithm>
#include <utility>

#include "web_push/encryption.h"

namespace parley::web_push {
namespace {

constexpr std::chrono::seconds kMinTimeToLive{1};
constexpr std::chrono::seconds kMaxTimeToLive = std::chrono::days(28);
constexpr std::chrono::seconds kPushTimeout{10};
// The maximum size of a response's body. Parley never uses the body, but this limit leaves space for the
// error page of a proxy. A longer body is discarded, and does not make the request fail.
constexpr std::size_t kMaxPushResponseBytes = std::size_t{64} << 10;

std::string urgency_header(Urgency urgency) {
  switch (urgency) {
    case Urgency::very_low:
      return "very-low";
    case Urgency::low:
      return "low";
    case Urgency::normal:
      return "normal";
    case Urgency::high:
      return "high";
  }
  std::unreachable();
}

}  // namespace

std::expected<outbound::Request, std::string> build_request(const Subscription& subscription,
                                                            const Notification& notification,
                                                            VapidSigner& signer, std::int64_t now_unix_s,
                                                            const PushOptions& options) {
  const auto payload = encode_notification(notification, options.size_limit);
  if (!payload) {
    return std::unexpected(payload.error());
  }
  const std::chrono::seconds time_to_live = std::clamp(options.time_to_live, kMinTimeToLive, kMaxTimeToLive);
  // The optional Topic header, with which a push replaces an undelivered one, is not sent. Apple's push
  // service rejects some Topic values. The header is also not encrypted, so any push service could read it.
  return outbound::Request{
      .method = "POST",
      .url = subscription.endpoint(),
      .source = outbound::UrlSource::api,
      .headers = {{"Authorization", signer.authorization(subscription.origin(), now_unix_s)},
                  {"Content-Encoding", "aes128gcm"},
                  {"Content-Type", "application/octet-stream"},
                  {"TTL", std::to_string(time_to_live.count())},
                  {"Urgency", urgency_header(options.urgency)}},
      .body = encrypt(subscription, *payload),
      .timeout = kPushTimeout,
      .max_response_bytes = kMaxPushResponseBytes,
      .discards_large_response = true};
}

}  // namespace parley::web_push
