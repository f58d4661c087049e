// LoadGenerator simulates many clients of a cluster, each with at most one unary call in flight. All clients
// share one thread and one gRPC completion queue, so that they take little CPU time away from nodes on the
// same machine. Like a real client, the generator retries an operation after a transient error, at another
// node and with the same request id, until the operation times out.
//
// Not thread-safe. It makes progress only during calls of its methods.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/net/address.h"
#include "load/load_stats.h"
#include "load/temporary_accounts.h"
#include "tls/types.h"

namespace parley::load {

// An acknowledged send, as it is passed to the callback LoadOptions::on_sent.
struct AcknowledgedSend {
  std::size_t sender = 0;  // An index into LoadOptions::accounts, as is `recipient`.
  std::size_t recipient = 0;
  std::uint64_t position = 0;
  std::chrono::steady_clock::time_point started;
  std::chrono::steady_clock::time_point acknowledged;
};

struct LoadOptions {
  std::vector<base::Address> servers;  // Must not be empty. The clients are spread over the servers.
  std::optional<tls::Trust> tls;
  std::vector<Account> accounts;  // Must not be empty. The clients share the accounts.
  std::size_t clients = 64;
  // If set, operations start at this rate, as long as a client is free (an open loop). Otherwise each client
  // starts an operation as soon as its previous one has ended (a closed loop).
  std::optional<double> rate_per_s;
  std::optional<std::uint64_t> max_operations;
  std::size_t body_size_bytes = 200;
  unsigned reads_percent = 0;
  bool stale_reads = false;
  std::chrono::milliseconds timeout{10'000};             // For one operation, including all retries.
  std::function<void(const AcknowledgedSend&)> on_sent;  // If set, called for each acknowledged send.
};

class LoadGenerator {
 public:
  using Time = std::chrono::steady_clock::time_point;

  explicit LoadGenerator(LoadOptions options);
  ~LoadGenerator();  // Cancels the calls in flight.
  LoadGenerator(const LoadGenerator&) = delete;
  LoadGenerator& operator=(const LoadGenerator&) = delete;

  // Generates load until the time `until`, or until `max_operations` operations have ended. Operations that
  // are still in flight on return are not cancelled. A later run_until() or drain_until() continues them.
  void run_until(Time until, LoadStats& stats);
  // Starts no new operations, and waits until those in flight have ended. Returns false if some are still in
  // flight at `until`. With a fixed rate, operations may be overdue because all clients are busy when this
  // method is called. Each such operation is counted in LoadStats::not_started, and the time that it has
  // waited is recorded as its latency.
  bool drain_until(Time until, LoadStats& stats);
  // Cancels the remaining operations, and records each as an error with the time that it has taken so far.
  void cancel_remaining(LoadStats& stats);
  // Returns true once `max_operations` operations have ended.
  [[nodiscard]] bool is_finished() const;

  // Addresses all further sends to the account `name`. An empty name restores the default, in which each send
  // goes to a random other account of LoadOptions::accounts.
  void send_all_to(std::string name);

 private:
  class Engine;
  std::unique_ptr<Engine> engine_;
};

}  // namespace parley::load
