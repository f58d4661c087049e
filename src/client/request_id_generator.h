// RequestIdGenerator creates request ids (UUIDv7). An id contains its creation time, and a cluster rejects
// ids that are too old or too far ahead. Once a server has reported that the local clock is wrong, the
// generator corrects for the difference. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>

namespace parley::client {

class RequestIdGenerator {
 public:
  // Returns Unix time in milliseconds. An empty function stands for the system clock.
  using Clock = std::function<std::int64_t()>;

  explicit RequestIdGenerator(Clock clock);

  [[nodiscard]] std::string generate();
  // Makes later ids follow the server's clock. The argument comes from an error's `server_time_unix_ms`.
  void set_server_time(std::int64_t server_time_unix_ms);

 private:
  Clock clock_;
  std::atomic<std::int64_t> offset_ms_{0};
};

}  // namespace parley::client
