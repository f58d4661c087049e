// Exchange: one request of a connection, as whoever answers it sees it. Private to gateway. Owned by: its
// connection; answering code holds it weakly while it waits. The gateway's thread alone.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/limits.h"
#include "gateway/http.h"
#include "gateway/loop.h"
#include "gateway/refusals.h"
#include "node/chat_node.h"
#include "service/outbox.h"

namespace parley::gateway {

// Bytes for the wire, which streams with the same event share.
using SharedBytes = std::shared_ptr<const std::string>;

struct StreamEnd {
  SharedBytes chunk;  // the last; none: the trailers say it all
  Fields trailers;
  bool is_broken = false;  // shorter than its head said: only an abrupt end can tell the client
};

struct StreamStart {
  Response head;
  std::shared_ptr<service::Outbox> outbox;         // whose wake-up leads to wake()
  std::function<SharedBytes(std::string)> encode;  // a response to a chunk, unless the outbox encodes
  std::function<StreamEnd(const base::Error&)> encode_end;
  std::optional<node::Deadline> deadline;  // the client's
};

class Exchange {
 public:
  virtual ~Exchange() = default;

  // Identifies the connection when work is queued for it.
  [[nodiscard]] virtual ClientId client() const = 0;
  // It came over the admin socket.
  [[nodiscard]] virtual bool is_operator() const = 0;
  // Of the connection's other end; asks the kernel.
  [[nodiscard]] virtual std::string other_host() const = 0;

  // Each request is answered once, by one of these two.
  virtual void respond(Response response) = 0;
  virtual void begin_stream(StreamStart start) = 0;

  // Of a begun stream: what it lives on; let go when the client has gone or the stream has ended.
  virtual void keep(std::unique_ptr<service::StreamHandle> handle) = 0;
  virtual void wake() = 0;
};

// The queue of a stream that is about to begin: whatever is put in wakes the exchange, on the loop.
[[nodiscard]] std::shared_ptr<service::Outbox> open_outbox(const std::shared_ptr<Exchange>& exchange,
                                                           const std::shared_ptr<Loop>& loop,
                                                           std::size_t max_messages,
                                                           std::size_t max_size_bytes);

// Listener: hears the messages of a request as they come, while it is being answered.
class Listener {
 public:
  virtual ~Listener() = default;
  virtual void on_message(std::string_view message) = 0;
  virtual void on_compressed_message(std::string_view /*message*/) { on_refused(unsupported_compression()); }
  // Nothing more comes: the client has said all, or has gone; or what it says cannot be taken.
  virtual void on_end() = 0;
  virtual void on_refused(const base::Error& why) = 0;
  // It wants no more: what still comes is thrown away.
  [[nodiscard]] virtual bool is_over() const = 0;
  [[nodiscard]] virtual std::size_t max_message_bytes() const { return base::kMaxRequestBytes; }
};

class RequestHandler {
 public:
  virtual ~RequestHandler() = default;
  virtual void handle(const std::shared_ptr<Exchange>& exchange, Request request) = 0;
  // `head` is that of a request whose messages (each with its length, as gRPC sends them) are wanted one by
  // one. None: handle() gets it whole.
  [[nodiscard]] virtual std::shared_ptr<Listener> listen(const std::shared_ptr<Exchange>& exchange,
                                                         const Request& head) = 0;
  // Of a request that is not taken, in the words of its protocol.
  [[nodiscard]] virtual Response refusal(const Request& head, unsigned status, const base::Error& error) = 0;
};

}  // namespace parley::gateway
