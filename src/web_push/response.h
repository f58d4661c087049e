// Classifies the result of a push request by what the sender must do next. Any thread may call this function.
#pragma once

#include <cstdint>
#include <string>

#include "outbound/request.h"

namespace parley::web_push {

enum class PushOutcome : std::uint8_t {
  // The push service has taken the push. That does not prove that the device will receive it.
  accepted,
  // The subscription has ended. Delete it.
  subscription_gone,
  // The request or the sender's settings are at fault, so a retry fails too until the cause is corrected.
  // Keep the subscription, and report the problem to the operator.
  rejected,
  // Send the push once more with SizeLimit::reduced. If it already had that limit, treat it as rejected.
  too_large,
  // The push service is overloaded, failing or unreachable. Retry with a backoff. If no response arrived, the
  // push may have been accepted, so a retry may deliver the push twice.
  retry_later,
};

struct PushResult {
  PushOutcome outcome = PushOutcome::retry_later;
  unsigned status = 0;  // The HTTP status, or zero if no complete response was read.
  // For retry_later, the shortest wait that the push service asks for. Zero if it names none.
  std::int64_t retry_after_s = 0;
  // A description of the failure, for people to read. It never contains the path of the subscription's URL,
  // which is a secret. It never contains the response's body either: users choose the URL, so they could
  // otherwise make the node fetch data from any server and show it to them.
  std::string message;
};

[[nodiscard]] PushResult classify(const outbound::Result& result, std::int64_t now_unix_s);

}  // namespace parley::web_push
