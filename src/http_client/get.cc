#include "http_client/get.h"

#include <poll.h>

#include <memory>

#include "base/net/blocking_socket.h"
#include "http_client/exchange.h"

namespace parley::http_client {
namespace {

using std::chrono::steady_clock;

constexpr std::size_t kMaxBody_bytes = 1024UL * 1024;

struct GetFailure {
  std::string message;
  bool is_in_handshake = false;
};

Exchange start_get(const base::FileDescriptor& socket, const base::Address& server, const std::string& path,
                   bool uses_tls) {
  return {socket.fd(),
          uses_tls
              ? std::make_unique<tls::Stream>(tls::Context::for_unverified_client(), socket.fd(), server.host)
              : nullptr,
          Request{.path = path, .host = base::to_string(server), .headers = {{"Connection", "close"}}}};
}

// Waits until the socket is ready, and then advances the exchange. Returns false at the deadline.
bool advance_when_ready(Exchange& exchange, const base::FileDescriptor& socket,
                        steady_clock::time_point deadline) {
  const bool is_ready =
      exchange.has_buffered_input()
          ? steady_clock::now() < deadline
          : base::wait_for_socket(socket, exchange.wants_to_write() ? POLLOUT : POLLIN, deadline);
  if (is_ready) {
    exchange.advance();
  }
  return is_ready;
}

// Sends the request on a new connection, and returns the body of the response.
std::expected<std::string, GetFailure> attempt_get(const base::Address& node, const std::string& path,
                                                   bool uses_tls, steady_clock::time_point deadline) {
  const auto socket = base::connect_to_host(node, deadline);
  if (!socket) {
    return std::unexpected(GetFailure{.message = socket.error()});
  }
  Exchange exchange = start_get(*socket, node, path, uses_tls);
  std::string body;
  while (!exchange.has_ended() && body.size() < kMaxBody_bytes) {
    if (!advance_when_ready(exchange, *socket, deadline)) {
      return std::unexpected(GetFailure{.message = "the connection timed out"});
    }
    body += exchange.take_body();
  }
  if (!exchange.status()) {
    return std::unexpected(
        GetFailure{.message = "the response is not HTTP, so this is not a node's client port",
                   .is_in_handshake = exchange.phase() == Exchange::Phase::handshaking});
  }
  return body;
}

}  // namespace

std::expected<std::string, std::string> get(const base::Address& node, const std::string& path,
                                            steady_clock::time_point deadline) {
  auto body = attempt_get(node, path, /*uses_tls=*/true, deadline);
  if (!body && body.error().is_in_handshake) {
    body = attempt_get(node, path, /*uses_tls=*/false, deadline);
  }
  if (!body) {
    return std::unexpected(body.error().message);
  }
  return *std::move(body);
}

std::expected<unsigned, NoStatus> get_status(const base::FileDescriptor& socket,
                                             const base::WebAddress& server, const std::string& path,
                                             steady_clock::time_point deadline) {
  Exchange exchange =
      start_get(socket, server.host_port, server.path + path, server.scheme == base::WebScheme::https);
  while (!exchange.status() && !exchange.has_ended()) {
    if (!advance_when_ready(exchange, socket, deadline)) {
      return std::unexpected(NoStatus::timed_out);
    }
  }
  if (const auto status = exchange.status()) {
    return *status;
  }
  return std::unexpected(NoStatus::connection_failed);
}

}  // namespace parley::http_client
