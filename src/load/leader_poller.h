// Finds out which node is the leader by requesting a node's status, either once or continuously.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "client/client.h"

namespace parley::load {

struct LeaderInfo {
  std::uint64_t term = 0;
  std::uint32_t node = 0;     // The leader's node id. Zero if no leader is known.
  std::string address;        // The leader's announced client address.
  std::uint64_t applied = 0;  // The applied position of the node that responded.
  std::chrono::steady_clock::time_point requested_at;
};

// Asks any one node for its status, to learn which node leads. Returns nullopt if the call fails.
[[nodiscard]] std::optional<LeaderInfo> query_leader(client::Client& client,
                                                     const client::CallOptions& call = {});

// Polls for the leader on its own thread, so that a load test can run meanwhile. Thread-safe.
class LeaderPoller {
 public:
  // `options` must include a session token, with which the poller authenticates its status requests.
  explicit LeaderPoller(client::ClientOptions options);

  // Returns the leader of the highest term in which a leader was seen, or nullopt if none was seen yet.
  [[nodiscard]] std::optional<LeaderInfo> latest() const;
  // Like latest(), but first waits up to `timeout` until a poll that began at or after `moment` reports a
  // leader.
  [[nodiscard]] std::optional<LeaderInfo> latest_after(std::chrono::steady_clock::time_point moment,
                                                       std::chrono::milliseconds timeout) const;

 private:
  void run(const std::stop_token& stop);

  client::Client client_;
  mutable std::mutex mutex_;
  mutable std::condition_variable changed_;
  std::optional<LeaderInfo> latest_;  // Guarded by mutex_.
  std::jthread thread_;               // Declared last, because the thread uses all other fields.
};

}  // namespace parley::load
