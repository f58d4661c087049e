// Target: what one operation is, and the connections that it takes: a durable write to Parley or to one of
// its peers. Owned by: main. All calls: one thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace parley::bench {

struct Ended {
  std::size_t client = 0;
  std::string error;  // empty: it was acknowledged
};

class Target {
 public:
  Target() = default;
  Target(const Target&) = delete;
  Target& operator=(const Target&) = delete;
  virtual ~Target() = default;

  // Begins an operation of a client that has none in flight.
  virtual void begin(std::size_t client) = 0;
  // The next operation that ended, of any client; nothing: none did by then.
  [[nodiscard]] virtual std::optional<Ended> next(std::chrono::steady_clock::time_point until) = 0;
};

struct TargetFlags {
  std::vector<std::string> servers;  // HOST:PORT; client i is served by the i-th, round and round
  std::size_t clients = 0;
  std::size_t body_size_bytes = 0;
  std::size_t writes_per_call = 1;  // more: Parley alone
};

// A target that is ready for its first operation, or why there is none.
using MadeTarget = std::expected<std::unique_ptr<Target>, std::string>;

// The connections to each server, whatever the protocol: the clients share them.
constexpr std::size_t kConnectionsPerServer = 2;

}  // namespace parley::bench
