// What links and accepted connections of one transport share. Private to gateway. Owned by: PeerTransport.
// The loop's thread, but for what says otherwise.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/host_finder.h"
#include "gateway/frame_wire.h"
#include "gateway/loop.h"
#include "gateway/peer_transport.h"
#include "node/transport.h"

namespace parley::gateway {

struct PeerLogLine {
  enum class Level : std::uint8_t { info, warning };
  std::string text;
  Level level = Level::warning;
};

struct PeerContext {
  PeerTransportOptions options;
  std::shared_ptr<Loop> loop;
  node::Hello hello;
  node::PeerHandler* handler = nullptr;  // none: not started
  bool stopping = false;                 // nobody is dialled or heard any more
  std::vector<char> scratch;             // what is read now; nobody keeps it
  std::set<std::string> told;            // troubles that were logged; each once
  base::HostFinder hosts;

  [[nodiscard]] WirePace pace() const {
    return {.ask_after = options.keepalive_interval, .answer_within = options.keepalive_timeout};
  }
  [[nodiscard]] std::string encoded_hello() const;
  // Logs a trouble the first time it is met.
  void tell_once(const std::string& trouble) { log_once({.text = trouble}); }
  void log_once(const PeerLogLine& line);
  // The log line for a Hello that this node has rejected.
  [[nodiscard]] PeerLogLine describe_rejection(const node::Hello& peer, const std::string& address,
                                               const std::string& reason) const;
};

}  // namespace parley::gateway
