// Sender is the interface through which all outgoing HTTP requests leave Parley. outbound/client.h implements
// it with libcurl, and tests can substitute a fake server. Thread-safe.
#pragma once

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

}  // namespace parley::outbound
