// Load: many clients of a cluster in one thread, each with one unary call under way over one completion
// queue, which costs this machine little beside the nodes that it measures. An operation that was not
// acknowledged is tried again at another node, with the same request_id, as clients of Parley do, until its
// time is over. Owned by: the program. All calls: one thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "load/accounts.h"
#include "load/figures.h"
#include "tls/types.h"

namespace parley::load {

// A send that was acknowledged.
struct Sent {
  std::size_t sender = 0;  // account
  std::size_t recipient = 0;
  std::uint64_t position = 0;
  std::chrono::steady_clock::time_point begun;
  std::chrono::steady_clock::time_point acknowledged;
};

struct LoadOptions {
  std::vector<base::Address> servers;  // at least one; clients spread over them
  std::optional<tls::Trust> tls;
  std::vector<Account> accounts;  // at least one; clients share them
  std::size_t clients = 64;
  // Operations begin at this rate, as long as a client is free for them. Empty: each client begins one when
  // its last has ended.
  std::optional<double> rate_per_s;
  std::optional<std::uint64_t> most_operations;
  std::size_t body_size_bytes = 200;
  unsigned reads_percent = 0;
  bool stale_reads = false;
  std::chrono::milliseconds timeout{10'000};  // of an operation, all attempts together
  std::function<void(const Sent&)> on_sent;   // may be empty
};

class Load {
 public:
  using Time = std::chrono::steady_clock::time_point;

  explicit Load(LoadOptions options);
  ~Load();  // cancels what is under way
  Load(const Load&) = delete;
  Load& operator=(const Load&) = delete;

  // Until then, or until most_operations have ended. What is under way then stays so for the next call.
  void run_until(Time until, Figures& figures);
  // Begins nothing, and lets what is under way end. What was due and not begun counts with the time that it
  // has waited.
  // False: something is under way still.
  bool drain_until(Time until, Figures& figures);
  // Ends what is under way still: errors, with the time that they have waited.
  void give_up(Figures& figures);
  // All of most_operations have ended.
  [[nodiscard]] bool is_over() const;

  // From the next send on: all to this account, or, empty, to a random other one of the clients'.
  void send_all_to(std::string name);

 private:
  class Engine;
  std::unique_ptr<Engine> engine_;
};

}  // namespace parley::load
