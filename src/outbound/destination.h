// A Destination is a request's URL, parsed, together with the addresses to which the request may connect.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "outbound/request.h"

namespace parley::outbound {

struct Destination {
  std::string url;  // In libcurl's normal form, with an ASCII host name.
  bool is_https = true;
  std::string host;  // An IPv6 address is in brackets.
  std::string port;
  bool is_host_numeric = false;
  // The IP addresses of `host` to which the request may connect. An IPv6 address has no brackets here. The
  // list is empty until this node has looked up the host name, and stays empty if a proxy does that.
  std::vector<std::string> addresses;
};

// Parses an http:// or https:// URL with libcurl's own parser, so that the address rules and the connection
// cannot disagree about the host. Fills in `addresses` only if the host is numeric.
[[nodiscard]] std::expected<Destination, Failure> parse_destination(const std::string& url);

}  // namespace parley::outbound
