// ClientConnection is the interface through which a Listener manages an accepted connection of any protocol.
// ConnectionContext holds the state that all connections of one Listener share.
//
// The Listener owns each connection object through a shared_ptr. An HTTP connection object is also owned by
// any pending wait on its socket. Used only on the network thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "gateway/http/exchange.h"
#include "gateway/http/shared_frame_buffer.h"
#include "gateway/net/event_loop.h"
#include "gateway/net/gateway_limits.h"
#include "gateway/net/socket.h"
#include "service/limits/response_budget.h"

namespace parley::gateway {

class ClientConnection {
 public:
  using Time = std::chrono::steady_clock::time_point;

  virtual ~ClientConnection() = default;
  virtual void close() = 0;
  // Begins a graceful shutdown. An HTTP connection stops accepting requests, and closes once it has answered
  // the requests in progress. Other connections close at once.
  virtual void drain() = 0;
  // Returns true if a timeout has expired, or if other timed work is due, such as sending a PING. The
  // Listener polls this method, and calls on_timer() when the result is true.
  [[nodiscard]] virtual bool is_timer_due(Time now) const = 0;
  virtual void on_timer(Time now) = 0;
};

// The protocol of a connection, detected from its first bytes. Unrecognized bytes are treated as HTTP/1.1.
enum class ConnectionProtocol : std::uint8_t { http1, http2, peer };

// A newly accepted socket. The id stays the same when another connection object takes over the socket.
struct AcceptedSocket {
  std::uint64_t id = 0;
  std::unique_ptr<Socket> socket;
  bool is_operator = false;  // True if the connection came through the admin socket.
};

// The settings, callbacks and counters that the connections of one Listener share. Outlives the connections.
struct ConnectionContext {
  GatewayLimits limits;
  EventLoop& loop;
  RequestHandler& handler;
  std::span<char> scratch;  // Shared read buffer. The next read on any connection overwrites it.
  // Removes the connection with this id from the Listener.
  std::function<void(std::uint64_t)> remove_connection;
  // Replaces an HTTP/1.1 connection whose first bytes turned out to belong to another protocol.
  std::function<void(AcceptedSocket, ConnectionProtocol, std::string_view first_bytes)> switch_protocol;
  // Limits the memory held by responses that clients have not read yet.
  std::shared_ptr<service::ResponseBudget> response_budget;
  bool is_draining = false;             // True once the connections must accept no further requests.
  std::size_t incoming_body_bytes = 0;  // The buffered bytes of the requests that are still being received.
  std::size_t open_streams = 0;
  // The number of HTTP/2 responses that are still being written to their clients. Streaming responses count
  // in `open_streams` instead.
  std::size_t unread_responses = 0;
  std::uint64_t bytes_read = 0;
  std::uint64_t bytes_written = 0;
  std::map<unsigned, std::uint64_t> responses_by_status;
  SharedFrameBuffer frame_buffer;  // The buffer in which all HTTP/2 connections build their frames.
  // An empty output buffer. An HTTP/2 connection borrows it while it has data to write, so that idle
  // connections need no buffer of their own.
  std::string spare_output;

  // Records that a request body has grown from `counted_bytes` to `size_bytes`, and updates `counted_bytes`.
  // Returns false if all incoming bodies together exceed `limits.max_incoming_body_bytes`. If this request's
  // body is small, that limit is doubled, so that large uploads do not crowd out small requests. Only the
  // bytes that have arrived are counted, because a client can announce a large Content-Length at no cost to
  // itself.
  [[nodiscard]] bool count_body(std::size_t& counted_bytes, std::size_t size_bytes) {
    incoming_body_bytes += size_bytes - counted_bytes;
    counted_bytes = size_bytes;
    return incoming_body_bytes <=
           limits.max_incoming_body_bytes * (size_bytes <= limits.small_body_bytes ? 2 : 1);
  }
  void release_body(std::size_t& counted_bytes) {
    incoming_body_bytes -= counted_bytes;
    counted_bytes = 0;
  }
};

// Charges a large response body to the budget for unread responses, unless the body is already charged. If
// the body does not fit, replaces `response` with a short OVERLOADED error.
void charge_response_body(Response& response, service::ResponseBudget& response_budget);

}  // namespace parley::gateway
