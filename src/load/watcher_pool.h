// WatcherPool runs many watch streams on one background thread. It checks that they receive every message
// that was sent, and measures the delivery latency. Thread-safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/net/address.h"
#include "load/delivery_tracker.h"
#include "load/load_generator.h"
#include "load/temporary_accounts.h"
#include "tls/types.h"

namespace parley::load {

// Nodes send a heartbeat every 2 s, so a node that is silent for this long is frozen or unreachable.
inline constexpr std::chrono::milliseconds kDefaultSilenceLimit{6'000};

struct WatcherPoolOptions {
  // The addresses of the nodes. Each must name a port that serves the API over HTTP/1.1. The streams start
  // evenly spread over the nodes. A stream that loses its connection moves to a random other node.
  std::vector<base::Address> servers;
  std::optional<tls::Trust> tls;
  std::vector<Account> accounts;
  std::size_t streams = 0;  // Stream i watches accounts[i % accounts.size()].
  std::chrono::milliseconds silence_limit = kDefaultSilenceLimit;
};

struct WatcherStats {
  // The number of streams that are being served, which means that they have received a response on their
  // current connection.
  std::size_t served = 0;
  std::size_t lost = 0;  // How often a stream lost its connection or failed to connect.
  std::string last_loss_reason;
  std::uint64_t repeated = 0;
  std::uint64_t foreign = 0;
  std::uint64_t resyncs = 0;  // How often a node reported that a stream had missed events.
};

class WatcherPool {
 public:
  // The file descriptors to reserve in addition to one for each stream.
  static constexpr std::size_t kReservedDescriptors = 500;
  // Raises the process's limit on open files to its hard limit. Returns true if that is enough for `streams`.
  [[nodiscard]] static bool raise_file_limit_for(std::size_t streams);

  explicit WatcherPool(const WatcherPoolOptions& options);
  ~WatcherPool();
  WatcherPool(const WatcherPool&) = delete;
  WatcherPool& operator=(const WatcherPool&) = delete;

  // Records an acknowledged send, so that the pool expects the message on every stream of its sender and its
  // recipient. The account indexes in `sent` must refer to WatcherPoolOptions::accounts.
  void on_sent(const AcknowledgedSend& sent);

  [[nodiscard]] WatcherStats stats() const;
  [[nodiscard]] DeliveryTracker deliveries() const;
  void reset_latencies();
  // wait_served() waits until all streams are being served (see WatcherStats::served). wait_delivered() waits
  // until every message that was passed to on_sent() has arrived at all streams that expect it. Both return
  // false on timeout.
  [[nodiscard]] bool wait_served(std::chrono::milliseconds timeout) const;
  [[nodiscard]] bool wait_delivered(std::chrono::milliseconds timeout) const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace parley::load
