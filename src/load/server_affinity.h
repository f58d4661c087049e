// ServerAffinity chooses the server for each call of a load test. Each operation has a preferred server, and
// goes to another server only while the preferred one is failing, or to retry an attempt that has just failed
// there. From time to time, a single call probes whether a failed server is back. Unless the test has a fixed
// request rate, all operations of a simulated client prefer the same server, just as a user's web app stays
// with one node.
//
// Passive. Used only on the LoadGenerator's thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <vector>

#include "client/server_picker.h"

namespace parley::load {

class ServerAffinity {
 public:
  using Time = std::chrono::steady_clock::time_point;

  explicit ServerAffinity(std::size_t servers, client::SkipTimes skip = {});

  // Returns the index of the server for a client's next call: the `preferred` server (modulo the number of
  // servers) or, while that server is failing, the next one that works. As an exception, a failing server is
  // chosen when it is time to probe whether that server is back, or if no working server can be chosen.
  // `avoid` is the server at which this operation has just failed, and is chosen only if it is the only
  // server.
  [[nodiscard]] std::size_t choose(std::size_t preferred, std::optional<std::size_t> avoid, Time now);
  void on_response(std::size_t server);
  void on_failure(std::size_t server, Time now);

 private:
  struct Server {
    bool is_healthy = true;
    bool is_being_probed = false;  // Set when a probe starts, and cleared by the next failure.
    Time next_probe_at{};
    std::chrono::milliseconds backoff{};
  };

  std::vector<Server> servers_;
  client::SkipTimes skip_;
};

}  // namespace parley::load
