// Resolves server addresses to TCP endpoints, for code that uses HTTP directly instead of gRPC. Thread-safe.
#pragma once

#include <boost/asio/ip/tcp.hpp>

#include <chrono>
#include <vector>

#include "base/net/address.h"

namespace parley::load {

// All addresses of one server, in the order in which to try them. Empty if its name could not be resolved.
using Endpoints = std::vector<boost::asio::ip::tcp::endpoint>;

[[nodiscard]] std::vector<Endpoints> resolve_endpoints(const std::vector<base::Address>& servers,
                                                       std::chrono::milliseconds timeout);

}  // namespace parley::load
