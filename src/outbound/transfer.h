// A Transfer is one attempt at a request, prepared for libcurl. handle() returns the transfer's libcurl easy
// handle. The transfer's owner adds the easy handle to a multi handle and runs it. Afterwards the owner
// removes the easy handle from the multi handle, and then calls take_result(). The transfer opens new
// connections only to the addresses in its Destination, or to the proxy. Not thread-safe.
#pragma once

#include <curl/curl.h>

#include <array>
#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "outbound/destination.h"
#include "outbound/request.h"

namespace parley::outbound {

using CurlList = std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)>;

// Converts one of libcurl's error codes. `detail` is libcurl's own description of the error.
[[nodiscard]] Failure describe_failure(CURLcode code, const std::string& host, std::string_view detail);

class Transfer {
 public:
  // `request` must outlive the transfer. `proxy` is the URL of an HTTP proxy, or empty.
  Transfer(const Request& request, const Destination& destination, const std::string& proxy,
           std::chrono::steady_clock::time_point deadline);
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;

  [[nodiscard]] CURL* handle() const { return handle_.get(); }
  // Becomes true just before the request is sent, on a new or a reused connection.
  [[nodiscard]] bool has_connected() const { return has_connected_; }

  // `code` is the result with which libcurl ended the transfer. Call this method only once.
  [[nodiscard]] Result take_result(CURLcode code);
  // Returns true if the caller should remove the first address from the Destination, and repeat the request
  // with a new Transfer. This is needed only with a proxy, because libcurl can pass only one address to a
  // proxy. Without a proxy, libcurl tries all addresses of the Destination itself.
  [[nodiscard]] bool may_try_next_address(const Result& result) const;

 private:
  // libcurl's callbacks for the response. They abort the transfer when the body or the headers are too large.
  static std::size_t on_body(const char* bytes, std::size_t always_one, std::size_t size, void* context);
  static std::size_t on_header(const char* bytes, std::size_t always_one, std::size_t size, void* context);

  const Request& request_;
  const std::string host_;
  const std::chrono::steady_clock::time_point deadline_;
  const bool has_fallback_;  // True if a proxy is used and the destination has more than one address.
  const CurlList headers_;
  const CurlList addresses_;
  std::array<char, CURL_ERROR_SIZE> error_text_{};
  std::size_t header_bytes_ = 0;
  std::string body_;
  bool is_body_too_large_ = false;
  bool has_connected_ = false;
  // Declared last, because libcurl keeps pointers to the members above until the handle is destroyed.
  const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> handle_{curl_easy_init(), &curl_easy_cleanup};
};

}  // namespace parley::outbound
