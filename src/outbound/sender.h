// The interfaces through which a node sends its outgoing HTTP requests. outbound/client.h and
// outbound/concurrent_client.h implement them with libcurl, and tests can substitute a fake server.
// Thread-safe.
#pragma once

#include <functional>
#include <stop_token>

#include "outbound/request.h"

namespace parley::outbound {

class Sender {
 public:
  virtual ~Sender() = default;
  // Blocks until the response is complete, the request fails, or a stop is requested. Never call it on a
  // thread that serves clients or runs consensus.
  [[nodiscard]] virtual Result send(const Request& request, const std::stop_token& stop) = 0;
};

// Sends HTTP requests asynchronously, so that many can be in progress without blocking one thread each.
class ConcurrentSender {
 public:
  using Done = std::move_only_function<void(Result)>;

  virtual ~ConcurrentSender() = default;
  // Never blocks. Calls `done` exactly once, on any thread, and possibly before this method returns. `done`
  // must not block.
  virtual void start(Request request, std::stop_token stop, Done done) = 0;
};

}  // namespace parley::outbound
