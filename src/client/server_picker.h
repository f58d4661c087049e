// ServerPicker chooses the server for each attempt. It goes round-robin over the healthy servers. A server
// that fails is skipped for a while, and that time doubles with each further failure.
//
// Passive and not thread-safe. Client::Impl guards it with a mutex.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <vector>

namespace parley::client {

// How long a server is skipped after its first failure, and the limit up to which that time doubles.
struct SkipTimes {
  std::chrono::milliseconds initial{500};
  std::chrono::milliseconds max{8'000};
};

class ServerPicker {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // `start`, modulo `count`, is the first server to pick. Clients choose it at random, to spread their load.
  ServerPicker(std::size_t count, std::size_t start, SkipTimes skip);

  // Returns the server for the next attempt. It is the first of these that exists:
  // 1. The next server in round-robin order that is neither skipped nor `avoid`.
  // 2. `avoid`, if it is not skipped or is the only server.
  // 3. The server other than `avoid` whose skip time ends first.
  [[nodiscard]] std::size_t pick(Time now, std::optional<std::size_t> avoid = std::nullopt);

  void record_failure(std::size_t server, Time now);
  void record_success(std::size_t server);

  // Returns true if at least one server is not being skipped.
  [[nodiscard]] bool any_healthy(Time now) const;
  [[nodiscard]] std::size_t count() const { return servers_.size(); }

 private:
  struct Server {
    Time skipped_until{};
    std::chrono::milliseconds next_skip{};
  };

  std::vector<Server> servers_;
  std::size_t next_;
  SkipTimes skip_;
};

}  // namespace parley::client
