// Watchers: many watch streams on one thread, whether they are given what was sent, and how long that takes.
// Owned by: the program. Its methods: any thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/address.h"
#include "load/accounts.h"
#include "load/deliveries.h"
#include "load/histogram.h"
#include "load/load.h"
#include "tls/types.h"

namespace parley::load {

// Nodes send a heartbeat every 2 s: one that is silent for so long is frozen, or out of reach.
inline constexpr std::chrono::milliseconds kMostSilence{6'000};

struct WatchersOptions {
  std::vector<base::Address> servers;  // at any port that speaks HTTP
  std::optional<tls::Trust> tls;
  std::vector<Account> accounts;
  std::size_t streams = 0;  // stream i is of account i modulo their number
  // All begin there, and are elsewhere only when it fails. Empty: they spread.
  std::optional<std::size_t> server;
  std::chrono::milliseconds most_silence = kMostSilence;
};

struct WatchersSeen {
  std::size_t served = 0;  // streams that are being served now
  std::size_t lost = 0;    // how often a stream lost its node, or did not get one
  std::string last_loss;
  std::uint64_t repeated = 0;
  std::uint64_t foreign = 0;
  std::uint64_t resyncs = 0;  // a stream was told that it has missed something
  Histogram resume_times;     // from the loss of a node to the first word of the next one
};

class Watchers {
 public:
  // As many files may be open as this program is allowed at all: each stream is one.
  static constexpr std::size_t kOtherFiles = 500;
  [[nodiscard]] static bool may_open(std::size_t streams);

  explicit Watchers(const WatchersOptions& options);
  ~Watchers();
  Watchers(const Watchers&) = delete;
  Watchers& operator=(const Watchers&) = delete;

  // Of the accounts that they watch.
  void on_sent(const Sent& sent);

  [[nodiscard]] WatchersSeen seen() const;
  [[nodiscard]] Deliveries deliveries() const;
  void forget_latencies();
  // False: not within the time.
  [[nodiscard]] bool wait_served(std::chrono::milliseconds limit) const;
  [[nodiscard]] bool wait_delivered(std::chrono::milliseconds limit) const;  // nothing is missing

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace parley::load
