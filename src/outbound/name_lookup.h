// Resolves a host name for one request. The wait for the result ends early if the request times out or is
// cancelled.
#pragma once

#include <chrono>
#include <expected>
#include <functional>
#include <stop_token>
#include <string>
#include <vector>

#include "outbound/request.h"

namespace parley::outbound {

// Returns a host's numeric addresses, or an empty list if the lookup fails. It may block.
using Lookup = std::function<std::vector<std::string>(const std::string& host)>;

// Resolves `host` with `lookup`. On success, the list holds at least one address. getaddrinfo() cannot be
// cancelled, so `lookup` runs on a thread of its own, which outlives this call if `deadline` or `stop` ends
// the call early. The result is not cached, unlike base::HostResolver's, because users choose these names and
// could fill a cache.
[[nodiscard]] std::expected<std::vector<std::string>, Failure> look_up_name(
    const Lookup& lookup, const std::string& host, std::chrono::steady_clock::time_point deadline,
    const std::stop_token& stop);

}  // namespace parley::outbound
