// AttemptError describes how one attempt of a call failed, and whether the request may have reached the
// server. An attempt is one try at one server. A call consists of one or more attempts.
#pragma once

#include <cstdint>

#include "base/error.h"

namespace parley::client {

enum class Delivery : std::uint8_t {
  not_sent,   // There was no connection, so the server never saw this attempt.
  answered,   // The server responded with an ErrorInfo, or responded that it has no such method.
  uncertain,  // The call broke off, or the error did not come from a Parley node.
};

struct AttemptError {
  base::Error error;
  Delivery delivery = Delivery::uncertain;
  // True if the address leads to a port that does not serve the API, such as a peer port, or to a node that
  // rejects the client's token as malformed, as a node of another cluster does. Such a server did not execute
  // the request, and another server may succeed.
  bool is_foreign = false;
};

// The error reason for a gRPC server that is not a node's client port. The client library generates this
// reason; nodes never send it.
inline constexpr const char* kNoClientPortReason = "NO_CLIENT_PORT";

// Returns true if a retry may succeed, either at another node or later at the same node.
[[nodiscard]] bool is_retryable(const AttemptError& attempt);

}  // namespace parley::client
