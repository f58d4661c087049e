// The interfaces between HTTP connections and the code that handles requests. A connection passes each
// request to a RequestHandler together with an Exchange, through which the handler responds. An Exchange
// hides whether the request came over HTTP/1.1 or HTTP/2.
//
// The connection owns the Exchange. A handler that responds later holds only a weak_ptr, because the client
// may disconnect first. Used only on the network thread.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/limits.h"
#include "gateway/http/http_message.h"
#include "gateway/http/request_errors.h"
#include "gateway/net/event_loop.h"
#include "node/api/chat_node.h"
#include "service/outbox.h"

namespace parley::gateway {

// Encoded bytes that several streams can share, for example when they send the same event.
using SharedBytes = std::shared_ptr<const std::string>;

// Describes how a streaming response ends.
struct StreamEnd {
  SharedBytes chunk;  // The final HTTP chunk with content. Null if there is none.
  Fields trailers;
  // True if the body is shorter than its Content-Length. The only way to signal this to the client is to
  // abort the stream or close the connection.
  bool is_truncated = false;
};

// Everything that a connection needs to send a streaming response.
struct StreamStart {
  Response head;
  // The outbox's wake-up callback must lead to a call of Exchange::wake(). An outbox from open_outbox() has
  // such a callback.
  std::shared_ptr<service::Outbox> outbox;
  // Encodes a message as an HTTP chunk. Unused if the outbox has its own encoder.
  std::function<SharedBytes(std::string)> encode;
  std::function<StreamEnd(const base::Error&)> encode_end;
  std::optional<node::Deadline> deadline;  // Set if the client sent a timeout.
};

class Exchange {
 public:
  virtual ~Exchange() = default;

  // Returns the id under which this connection's work is queued in the EventLoop and the WorkerPool.
  [[nodiscard]] virtual ClientId client() const = 0;
  // Returns true if the request came through the admin socket.
  [[nodiscard]] virtual bool is_operator() const = 0;
  // Returns the IP address of the connection's other end. This costs a system call.
  [[nodiscard]] virtual std::string remote_host() const = 0;

  // The handler must call exactly one of these two methods, once for each request.
  virtual void respond(Response response) = 0;
  virtual void begin_stream(StreamStart start) = 0;

  // Takes ownership of `handle`, which keeps the service's side of the stream open. The Exchange destroys the
  // handle when the stream ends or the client disconnects, and the service then stops sending. Must be called
  // after begin_stream().
  virtual void set_stream_handle(std::unique_ptr<service::StreamHandle> handle) = 0;
  // Notifies the connection that the stream's outbox has new messages or has finished.
  virtual void wake() = 0;
};

// Creates the outbox for a streaming response. Adding to the outbox schedules `exchange->wake()` on `loop`,
// unless a wake-up is already pending.
[[nodiscard]] std::shared_ptr<service::Outbox> open_outbox(const std::shared_ptr<Exchange>& exchange,
                                                           const std::shared_ptr<EventLoop>& loop,
                                                           std::size_t max_messages,
                                                           std::size_t max_size_bytes);

// Receives the messages of a streaming request one at a time, while the response is already being sent.
class MessageReceiver {
 public:
  virtual ~MessageReceiver() = default;
  virtual void on_message(std::string_view message) = 0;
  virtual void on_compressed_message(std::string_view /*message*/) { on_rejected(unsupported_compression()); }
  // Called when the client has sent its last message or has disconnected.
  virtual void on_end() = 0;
  // Called when the client's input is rejected, for example because a message is too large.
  virtual void on_rejected(const base::Error& error) = 0;
  // Returns true if the receiver accepts no more messages. Further input is then discarded.
  [[nodiscard]] virtual bool is_finished() const = 0;
  [[nodiscard]] virtual std::size_t max_message_bytes() const { return base::kMaxRequestBytes; }
};

class RequestHandler {
 public:
  virtual ~RequestHandler() = default;
  // Handles a request whose body has arrived completely.
  virtual void handle(const std::shared_ptr<Exchange>& exchange, Request request) = 0;
  // Called for an HTTP/2 request as soon as its headers have arrived. Returns a MessageReceiver if the body
  // is a stream of gRPC messages that are to be processed one at a time. Returns null if handle() should get
  // the request once the body is complete, or if this method has already sent a response.
  [[nodiscard]] virtual std::shared_ptr<MessageReceiver> open_message_stream(
      const std::shared_ptr<Exchange>& exchange, const Request& head) = 0;
  // Builds the error response, in the request's protocol, for a request that the connection rejects.
  [[nodiscard]] virtual Response make_rejection(const Request& head, unsigned status,
                                                const base::Error& error) = 0;
};

}  // namespace parley::gateway
