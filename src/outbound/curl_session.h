// CurlSession runs requests with libcurl, one at a time, and keeps their connections open for later requests.
// It opens new connections only to the addresses in a request's Destination, or to the proxy. Not
// thread-safe.
#pragma once

#include <curl/curl.h>

#include <chrono>
#include <memory>
#include <stop_token>
#include <string>
#include <utility>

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
  [[nodiscard]] CURLcode run_until_done(CURL* transfer, const std::stop_token& stop);

  const std::string proxy_;
  // libcurl's "multi handle" owns the open connections, and lets another thread interrupt a wait.
  const std::unique_ptr<CURLM, decltype(&curl_multi_cleanup)> multi_{curl_multi_init(), &curl_multi_cleanup};
};

}  // namespace parley::outbound
