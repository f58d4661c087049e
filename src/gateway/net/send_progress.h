// SendProgress detects a client that reads slowly but steadily, so that the write timeout does not disconnect
// that client. A socket can stay unwritable for a long time while such a client reads, because the kernel
// reports free space only after much of its queue has drained. So while a backlog exists, the connection
// samples how many bytes the client has acknowledged. Used only on the network thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "gateway/net/gateway_limits.h"
#include "gateway/net/socket.h"

namespace parley::gateway {

class SendProgress {
 public:
  using Time = std::chrono::steady_clock::time_point;

  explicit SendProgress(const GatewayLimits& limits) : interval_(limits.write_timeout / kSamplesPerTimeout) {}

  // Starts sampling the client's progress if the socket has a backlog of data that the client has not
  // acknowledged. Sampling stops when a sample finds no backlog.
  void start(const Socket& socket, Time now) {
    if (!next_sample_at_) {
      record(socket.delivery(), now);
    }
  }

  [[nodiscard]] bool is_due(Time now) const { return next_sample_at_ && *next_sample_at_ <= now; }

  // Takes a sample if sampling is active (see start()). Returns true if the client's TCP stack has
  // acknowledged more bytes since the previous sample, which shows that the client is reading.
  [[nodiscard]] bool sample(const Socket& socket, Time now) {
    if (!next_sample_at_) {
      return false;
    }
    const std::int64_t before_bytes = acknowledged_bytes_;
    record(socket.delivery(), now);
    return acknowledged_bytes_ > before_bytes;
  }

 private:
  static constexpr int kSamplesPerTimeout = 10;
  // The fewest queued bytes that count as a backlog. The kernel of a frozen client still acknowledges small
  // writes such as heartbeats, and that must not look like a client that reads.
  static constexpr std::int64_t kMinBacklogBytes = 1'024;

  void record(const Socket::Delivery& delivery, Time now) {
    acknowledged_bytes_ = delivery.acknowledged_bytes;
    next_sample_at_ =
        delivery.queued_bytes >= kMinBacklogBytes ? std::optional(now + interval_) : std::nullopt;
  }

  const std::chrono::milliseconds interval_;
  std::optional<Time> next_sample_at_;
  std::int64_t acknowledged_bytes_ = 0;
};

}  // namespace parley::gateway
