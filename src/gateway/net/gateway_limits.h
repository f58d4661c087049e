// The gateway's size limits and timeouts, which bound the resources that clients can use on a node.
// docs/api.md lists the main ones for API users.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "base/limits.h"

namespace parley::gateway {

struct GatewayLimits {
  std::size_t max_header_bytes = 16UL * 1024;
  std::size_t max_body_bytes = base::kMaxRequestBytes + 5;  // Five more bytes for an envelope header.
  // The limit for the received bytes of all incomplete requests together. Requests of up to
  // `small_body_bytes` are rejected only at twice this limit.
  std::size_t max_incoming_body_bytes = 256UL * 1024 * 1024;
  std::size_t small_body_bytes = 64UL * 1024;
  // Limits for the requests that wait for a worker, in each size class (see WorkerPool). A request is
  // rejected if its class would then hold more than `max_worker_bytes`. If its connection already has a
  // request waiting in that class, two stricter limits apply: half of `max_worker_bytes` for the class, and
  // `max_worker_bytes_per_connection` for that connection's requests in the class. A rejected RPC fails with
  // RESOURCE_EXHAUSTED, and a rejected post to an incoming hook gets the status 503.
  std::size_t max_worker_bytes = 128UL * 1024 * 1024;
  std::size_t max_worker_bytes_per_connection = 32UL * 1024 * 1024;
  // The time for the headers of an HTTP/1.1 request. A new connection also has this long for its TLS
  // handshake, and again for its first byte of HTTP.
  std::chrono::milliseconds header_timeout{10'000};
  std::chrono::milliseconds body_timeout{30'000};  // For the whole body. Over HTTP/2 it includes the headers.
  // How long an HTTP/1.1 connection may stay idle between two requests. Over HTTP/2, a client that is reading
  // a backlog of output may answer a PING up to this long after its last progress (see `ping_after`).
  std::chrono::milliseconds idle_timeout{75'000};
  // How long a full socket or HTTP/2 flow control may block a connection's output without any progress.
  std::chrono::milliseconds write_timeout{30'000};
  // The time that a client has to read a whole response, or the rest of a stream that has ended. Downloads
  // are exempt. While very many responses are unread, an HTTP/2 client gets less time for a whole response
  // (see kOverloadedResponseTimeout in http2_stream.cc).
  std::chrono::milliseconds response_timeout{60'000};
  // If the service has not answered a unary call this long after the call's deadline, the gateway fails it.
  std::chrono::milliseconds overdue_call_grace{5'000};
  // When a stream is ended because its client reads too slowly, the client has this long to read the error.
  std::chrono::milliseconds cut_off_grace{5'000};
  // How long a closing connection stays open, so that the client can read the last response.
  std::chrono::milliseconds linger{2'000};
  // An HTTP/2 client that sends nothing for `ping_after` gets a PING. The connection is closed if the client
  // still sends nothing within `ping_timeout`. A client that is still reading a backlog of output is given
  // more time, because the PING waits behind that backlog.
  std::chrono::milliseconds ping_after{20'000};
  std::chrono::milliseconds ping_timeout{10'000};
  std::size_t max_connections = 20'000;      // Lowered automatically if RLIMIT_NOFILE is too small.
  std::uint32_t max_http2_streams = 10'000;  // Concurrent streams on one HTTP/2 connection.
  // How many connections beyond `max_connections` get an error response before they are closed. A port with
  // TLS closes such connections without a response.
  std::size_t max_refused_connections = 64;
  // Limits for the outbox of one RPC stream. A stream that exceeds them ends with RESOURCE_EXHAUSTED.
  std::size_t max_queued_events = 1'024;
  std::size_t max_queued_size_bytes = 4UL * 1024 * 1024;
  std::size_t max_downloads = 200;  // Concurrent downloads, including HEAD. Each buffers a few chunks.
  // How long a post to an incoming hook may take, including retries during an election. Many senders give up
  // after 10 seconds.
  std::chrono::milliseconds hook_timeout{9'000};
  // Limits for the posts that wait for a retry. A post that needs a retry but would exceed a limit gets the
  // status 503 at once.
  std::size_t max_waiting_hook_posts = 1'024;
  std::size_t max_waiting_hook_bytes = 32UL * 1024 * 1024;
  // Limits for the streams that need no token. Further streams fail with RESOURCE_EXHAUSTED.
  std::size_t max_health_watches = 1'000;
  std::size_t max_reflection_streams = 100;
};

}  // namespace parley::gateway
