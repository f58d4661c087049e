#include "web_push/response.h"

#include <fmt/format.h>

#include <string_view>
#include <utility>

#include "outbound/retry_after.h"

namespace parley::web_push {
namespace {

PushOutcome outcome_of_failure(outbound::FailureKind kind) {
  switch (kind) {
    case outbound::FailureKind::invalid_request:
    case outbound::FailureKind::address_refused:
      return PushOutcome::rejected;
    case outbound::FailureKind::unreachable:
    // `untrusted` is retried, because it also covers a connection that broke during the TLS handshake.
    case outbound::FailureKind::untrusted:
    case outbound::FailureKind::timed_out:
    case outbound::FailureKind::response_too_large:
    case outbound::FailureKind::cancelled:
      return PushOutcome::retry_later;
  }
  std::unreachable();
}

PushResult classify_response(const outbound::Response& response, std::int64_t now_unix_s) {
  const unsigned status = response.status;
  const auto failure = [status](PushOutcome outcome, std::string_view problem) {
    return PushResult{
        .outcome = outcome, .status = status, .message = fmt::format("{} (HTTP status {})", problem, status)};
  };
  if (status / 100 == 2) {
    return {.outcome = PushOutcome::accepted, .status = status};
  }
  if (status == 404 || status == 410) {
    return failure(PushOutcome::subscription_gone, "the subscription has expired or was cancelled");
  }
  if (status == 413) {
    return failure(PushOutcome::too_large, "the push is too large for the push service");
  }
  if (status == 408 || status == 429 || status / 100 == 5) {
    PushResult result = failure(PushOutcome::retry_later, "the push service is busy or unavailable");
    result.retry_after_s =
        outbound::parse_retry_after(response.header("retry-after").value_or(""), now_unix_s);
    return result;
  }
  if (status == 401 || status == 403) {
    return failure(PushOutcome::rejected,
                   "the push service rejected the sender's token; check this machine's clock, the contact "
                   "address, and whether the VAPID key has changed");
  }
  if (status / 100 == 3) {
    return failure(PushOutcome::rejected, "the push service sent a redirect, which is never followed");
  }
  return failure(PushOutcome::rejected, "the push service rejected the request");
}

}  // namespace

PushResult classify(const outbound::Result& result, std::int64_t now_unix_s) {
  if (!result) {
    return {.outcome = outcome_of_failure(result.error().kind), .message = result.error().message};
  }
  return classify_response(*result, now_unix_s);
}

}  // namespace parley::web_push
