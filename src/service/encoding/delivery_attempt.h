// DeliveryAttempt describes one request that this node received for an incoming hook, or sent to a push
// service or to a hook's URL. The message `Delivery` in api.proto describes the fields.
#pragma once

#include <cstdint>
#include <string>

#include "chat/model/types.h"

namespace parley::service {

struct DeliveryAttempt {
  std::int64_t at_unix_ms = 0;
  bool has_succeeded = false;
  chat::MessageId message;
  unsigned http_status = 0;
  std::uint32_t duration_ms = 0;
  std::string problem;  // Never contains a token, a URL's path or a response's body.
  bool operator==(const DeliveryAttempt&) const = default;
};

}  // namespace parley::service
