// A Workload defines the unary gRPC call that the benchmark makes through a Target (target.h): the call's
// method, its requests and how its responses are checked. A Workload does not depend on the gRPC client that
// makes the call. Not thread-safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "peers/target.h"

namespace google::protobuf {
class MessageLite;
}

namespace parley::bench {

constexpr std::chrono::seconds kCallTimeout{10};

class Workload {
 public:
  Workload() = default;
  Workload(const Workload&) = delete;
  Workload& operator=(const Workload&) = delete;
  virtual ~Workload() = default;

  // Returns the method's path, such as "/etcdserverpb.KV/Put".
  [[nodiscard]] virtual std::string method() const = 0;
  // Returns the value of the client's authorization header, or an empty string if the product needs none.
  [[nodiscard]] virtual std::string authorization(std::size_t /*client*/) const { return ""; }
  // Returns the client's next request. The reference is valid until the next call.
  [[nodiscard]] virtual const google::protobuf::MessageLite& next_request(std::size_t client) = 0;
  // Returns what is wrong with the encoded response of a successful call, or an empty string.
  [[nodiscard]] virtual std::string check_response(std::string_view /*response*/) { return ""; }
};

// Returns a target that makes the workload's calls with the gRPC client that `options` selects.
[[nodiscard]] TargetOrError make_grpc_target(const TargetOptions& options,
                                             std::unique_ptr<Workload> workload);

// Makes each client write the kValuesPerRead values that it will read. Returns an error message on failure.
[[nodiscard]] std::optional<std::string> write_values_to_read(const TargetOptions& options,
                                                              std::unique_ptr<Workload> writes);

// Returns an error message unless the repeated field `field_number` of an encoded response has kValuesPerRead
// elements. The elements are only counted, because decoding them would take CPU time from the nodes, which
// run on the same machine as the benchmark.
[[nodiscard]] std::string check_value_count(std::string_view response, int field_number);

}  // namespace parley::bench
