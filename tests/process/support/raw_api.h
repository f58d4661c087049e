// RawApi sends arbitrary bytes as the request of any API method to one node, without retries. Tests use it
// for input that no client library would send. Not thread-safe.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "base/error.h"
#include "tests/process/support/cluster.h"

namespace parley::testing {

class RawApi {
 public:
  virtual ~RawApi() = default;
  // Calls `method` (such as "Watch") of `service` (such as "parley.v1.MessageService"). Returns the bytes of
  // the response, or of a stream's first message. Returns an empty string if the call succeeded without a
  // message.
  [[nodiscard]] virtual base::Result<std::string> call_bytes(const std::string& service,
                                                             const std::string& method,
                                                             const std::string& token,
                                                             const std::string& bytes,
                                                             std::chrono::milliseconds limit) = 0;
};

[[nodiscard]] std::unique_ptr<RawApi> raw_grpc_api(const Cluster& cluster, int node);

}  // namespace parley::testing
