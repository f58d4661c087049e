// Target is the interface to a product under test: Parley, or a product that it is compared with. A target
// holds the connections and defines the operation that is measured: a durable write or a linearizable read.
// Targets are not thread-safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace parley::bench {

struct OperationResult {
  std::size_t client = 0;
  std::string error;  // Empty if the operation was acknowledged.
};

class Target {
 public:
  Target() = default;
  Target(const Target&) = delete;
  Target& operator=(const Target&) = delete;
  virtual ~Target() = default;

  // Starts an operation for `client`, which must not have one in flight.
  virtual void start_operation(std::size_t client) = 0;
  // Waits for any client's operation to end. Returns nullopt if none ends before `until`.
  [[nodiscard]] virtual std::optional<OperationResult> wait_for_result(
      std::chrono::steady_clock::time_point until) = 0;
};

enum class Operation : std::uint8_t { write, read };

// The implementation of gRPC that the clients of Parley and etcd use. `lean` is built directly on libnghttp2,
// and `stock` is gRPC's own C++ client.
enum class GrpcClient : std::uint8_t { lean, stock };

// The number of messages, or of keys, that one read returns.
constexpr std::size_t kValuesPerRead = 20;

struct TargetOptions {
  std::vector<std::string> servers;  // Each is HOST:PORT. Client i uses servers[i % servers.size()].
  std::size_t clients = 0;
  std::size_t body_size_bytes = 0;
  std::size_t writes_per_call = 1;         // Only Parley supports more than one.
  Operation operation = Operation::write;  // RabbitMQ supports only writes.
  GrpcClient grpc_client = GrpcClient::lean;
};

// A target that is ready for its first operation, or an error message.
using TargetOrError = std::expected<std::unique_ptr<Target>, std::string>;

// The number of connections to each server, for every product. The clients share them.
constexpr std::size_t kConnectionsPerServer = 2;

}  // namespace parley::bench
