// CurlSession runs requests with libcurl, one at a time, and keeps their connections open for later requests.
// It connects only to the addresses in a request's Destination, or to the proxy. Not thread-safe.
#pragma once

#include <curl/curl.h>

#include <chrono>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "outbound/destination.h"
#include "outbound/request.h"

namespace parley::outbound {

class CurlSession {
 public:
  // `proxy` is the URL of an HTTP proxy, or empty.
  explicit CurlSession(std::string proxy) : proxy_(std::move(proxy)) {}

  [[nodiscard]] Result perform(const Request& request, const Destination& destination,
                               std::chrono::steady_clock::time_point deadline, const std::stop_token& stop);

 private:
  // Makes one attempt at the request. Sets `has_connected` just before the request is sent, so that perform()
  // does not repeat a request that may have reached the server.
  [[nodiscard]] Result transfer_once(const Request& request, const Destination& destination,
                                     std::chrono::steady_clock::time_point deadline,
                                     const std::stop_token& stop, bool& has_connected);
  // Returns true if perform() must try the destination's addresses one by one. Normally libcurl does that
  // itself, but it can pass only one address to a proxy.
  [[nodiscard]] bool needs_own_fallback(const Destination& destination) const {
    return !proxy_.empty() && destination.addresses.size() > 1;
  }
  [[nodiscard]] std::vector<std::string> pin_addresses(const Destination& destination);
  [[nodiscard]] CURLcode run_until_done(CURL* transfer, const std::stop_token& stop);

  const std::string proxy_;
  // libcurl's "multi handle" owns the open connections, and lets another thread interrupt a wait.
  const std::unique_ptr<CURLM, decltype(&curl_multi_cleanup)> multi_{curl_multi_init(), &curl_multi_cleanup};
  std::string pinned_host_;  // The HOST:PORT that pin_addresses() last added to libcurl's DNS cache.
};

}  // namespace parley::outbound
