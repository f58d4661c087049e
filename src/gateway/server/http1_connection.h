// Http1Connection serves one HTTP/1.1 connection, one request at a time. docs/architecture.md shows its
// states. After the TLS handshake, if there is one, a client connection starts as an Http1Connection, which
// hands the socket over if the first bytes belong to HTTP/2 or to the peer protocol.
//
// An idle connection holds no buffer. Input is read into a buffer that all connections share, and output is
// written immediately as far as the socket accepts it. The Listener and the pending waits on the socket share
// ownership of the Http1Connection. Used only on the network thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "gateway/http/exchange.h"
#include "gateway/http/http1_parser.h"
#include "gateway/http/output_queue.h"
#include "gateway/http/stream_feed.h"
#include "gateway/net/send_progress.h"
#include "gateway/server/client_connection.h"

namespace parley::gateway {

class Http1Connection final : public ClientConnection,
                              public Exchange,
                              public std::enable_shared_from_this<Http1Connection> {
 public:
  // `handler` answers the requests, and outlives the connection.
  Http1Connection(ConnectionContext& context, RequestHandler& handler, AcceptedSocket accepted);
  ~Http1Connection() override;
  Http1Connection(const Http1Connection&) = delete;
  Http1Connection& operator=(const Http1Connection&) = delete;

  void start();
  // Sends `response` without reading a request, and then closes the connection.
  void start_with_error(Response response);

  // ClientConnection
  void close() override;
  void drain() override;
  [[nodiscard]] bool is_timer_due(Time now) const override;
  void on_timer(Time now) override;

  // Exchange
  [[nodiscard]] ClientId client() const override { return client_; }
  [[nodiscard]] bool is_operator() const override { return accepted_.is_operator; }
  [[nodiscard]] std::string remote_host() const override { return accepted_.socket->remote_host(); }
  void respond(Response response) override;
  void begin_stream(StreamStart start) override;
  void set_stream_handle(std::unique_ptr<service::StreamHandle> handle) override;
  void wake() override;

 private:
  // The states of the connection. Each holds the data that only this state needs, such as its deadline.
  struct Idle {  // No byte of the next request has arrived.
    Time deadline;
  };
  struct Reading {  // Part of a request has arrived.
    std::unique_ptr<Http1Parser> parser;
    Time deadline;
  };
  struct Handling {};  // The handler is processing the request. No input is read.
  struct Writing {     // The response is being written.
    // The time by which the whole response must have been written. Progress does not extend it, so a client
    // cannot keep the connection by reading a byte now and then.
    Time deadline;
  };
  // A streaming response is being written. Input is still read, to notice when the client disconnects.
  struct Streaming {
    std::unique_ptr<StreamFeed> feed;
    bool is_download;  // A download has no deadline while it makes progress.
  };
  // The last response has been written. The socket stays open for a while, so that the client can read that
  // response.
  struct Lingering {
    Time deadline;
  };
  struct Closed {};
  using State = std::variant<Idle, Reading, Handling, Writing, Streaming, Lingering, Closed>;

  template <class Kind>
  [[nodiscard]] bool is() const {
    return std::holds_alternative<Kind>(state_);
  }
  [[nodiscard]] StreamFeed* feed() const {
    const auto* streaming = std::get_if<Streaming>(&state_);
    return streaming == nullptr ? nullptr : streaming->feed.get();
  }
  // Returns true if the client has stopped reading the response, or has not read all of it in time.
  [[nodiscard]] bool is_client_stalled(Time now) const;

  void wait_readable();
  void wait_writable();
  void on_readable();
  void on_writable();
  // Examines the connection's first bytes. Returns true if the socket was handed over to another protocol, or
  // if more bytes are needed to decide. Returns false for HTTP/1.1.
  [[nodiscard]] bool maybe_switch_protocol(std::string_view bytes);
  void process_input(std::string_view bytes);
  // Both methods return false if they have rejected the request or closed the connection.
  [[nodiscard]] bool on_headers_complete(Reading& reading);
  [[nodiscard]] bool count_body(const Reading& reading);
  void reject(const Http1Parser::Rejection& rejection);
  void dispatch();
  void begin_next_request();

  // Writes as much as the socket accepts. Returns true if all output has been written.
  [[nodiscard]] bool write_output();
  void on_all_written();
  void write_stream();
  void end_stream();
  void linger();

  ConnectionContext& context_;
  RequestHandler& handler_;
  const ClientId client_ = context_.loop.new_client_id();
  AcceptedSocket accepted_;
  State state_;
  bool is_protocol_unknown_ = true;  // True until the first bytes have identified the protocol.
  bool is_waiting_readable_ = false;
  bool is_waiting_writable_ = false;
  bool close_after_response_ = false;
  bool is_http_1_0_ = false;      // True if the current request uses HTTP/1.0.
  bool is_head_request_ = false;  // True for a HEAD request, whose response has no body.
  std::string unparsed_input_;    // Input that has been read but not parsed yet.
  // How much this request has added to `context_.incoming_body_bytes`, the total size of the request bodies
  // that all connections are receiving.
  std::size_t counted_body_bytes_ = 0;
  OutputQueue out_;
  // The time by which the client must accept more output. Progress extends it. Set only while the socket is
  // not writable.
  std::optional<Time> write_deadline_;
  SendProgress progress_;
};

}  // namespace parley::gateway
