// ConcurrentClient sends many requests at once, on one thread of its own. Pushes and webhook calls use it,
// because receivers that never respond would use up any pool of blocking threads. Requests to the single
// sign-on provider use it too.
//
// The address rules apply only to a request whose `source` is UrlSource::api. This client rejects all other
// requests, so every request that it sends is subject to those rules. Thread-safe.
#pragma once

#include <cstddef>
#include <memory>
#include <stop_token>

#include "outbound/client.h"
#include "outbound/sender.h"

namespace parley::outbound {

class ConcurrentClient final : public ConcurrentSender {
 public:
  // While `max_requests` requests are unfinished, further ones fail at once as `unreachable`. The client's
  // thread starts with the first request.
  ConcurrentClient(ClientOptions options, std::size_t max_requests);
  ~ConcurrentClient() override;
  ConcurrentClient(const ConcurrentClient&) = delete;
  ConcurrentClient& operator=(const ConcurrentClient&) = delete;

  void start(Request request, std::stop_token stop, Done done) override;

  // Cancels all current and later requests, and waits until the callbacks of the current ones have returned.
  // The destructor does the same. Call it from one thread only, and never from a callback.
  void shut_down();

 private:
  class Loop;
  const std::unique_ptr<Loop> loop_;
};

}  // namespace parley::outbound
