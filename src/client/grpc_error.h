// Converts a gRPC status to an AttemptError. Internal to src/client and src/load.
#pragma once

#include <grpcpp/support/status.h>

#include <string>

#include "client/attempt_error.h"

namespace parley::client {

// Converts the status of a failed call. `status` must not be OK. `server` is the name to use in error
// messages. The error's fields come from the ErrorInfo in the status details (a google.rpc.Status). Without
// an ErrorInfo, it is uncertain whether a node received the request, so the outcome is unknown. There is one
// exception: if the status says that the server has no such method, the outcome is a refusal.
[[nodiscard]] AttemptError to_attempt_error(const grpc::Status& status,
                                            const std::string& server = "the server");

}  // namespace parley::client
