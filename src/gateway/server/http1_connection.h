// Http1Connection serves one HTTP/1.1 connection, one request at a time. docs/architecture.md shows its
// states. Every client connection starts as an Http1Connection, which hands the socket over if the first
// bytes belong to HTTP/2 or to the peer protocol.
//
// An idle connection holds no buffer. Input is read into a buffer that all connections share, and output is
// written immediately as far as the socket accepts it. The connection is kept alive by the Listener and by
// pending waits on its socket. Used only on the network thread.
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
  Http1Connection(ConnectionHome& home, RequestHandler& handler, Accepted accepted);
  ~Http1Connection() override;
  Http1Connection(const Http1Connection&) = delete;
  Http1Connection& operator=(const Http1Connection&) = delete;

  void start();
  // Sends `response` without reading a request, and then closes the connection.
  void start_refused(Response response);

  // ClientConnection
  void close() override;
  void drain() override;
  [[nodiscard]] bool is_due(Time now) const override;
  void on_due(Time now) override;

  // Exchange
  [[nodiscard]] ClientId client() const override { return client_; }
  [[nodiscard]] bool is_operator() const override { return accepted_.is_operator; }
  [[nodiscard]] std::string other_host() const override { return accepted_.socket->other_host(); }
  void respond(Response response) override;
  void begin_stream(StreamStart start) override;
  void keep(std::unique_ptr<service::StreamHandle> handle) override;
  void wake() override;

 private:
  // The states of the connection. Each holds the data that only this state needs, such as its deadline.
  struct Idle {  // No byte of the next request has arrived.
    Time closed_at;
  };
  struct Reading {  // Part of a request has arrived.
    std::unique_ptr<RequestReader> reader;
    Time refused_at;
  };
  struct Answering {};  // The handler is processing the request. No input is read.
  struct Writing {      // The response is being written.
    Time closed_at;     // Progress does not extend this, so reading a byte now and then gains no time.
  };
  // A streaming response is being written. Input is still read, to notice when the client disconnects.
  struct Streaming {
    std::unique_ptr<StreamFeed> feed;
    bool is_download;  // A download has no deadline while it makes progress.
  };
  // The last response is written, and the socket stays open for a while so that the client can read it.
  struct Lingering {
    Time closed_at;
  };
  struct Closed {};
  using State = std::variant<Idle, Reading, Answering, Writing, Streaming, Lingering, Closed>;

  template <class Kind>
  [[nodiscard]] bool is() const {
    return std::holds_alternative<Kind>(state_);
  }
  [[nodiscard]] StreamFeed* feed() const {
    const auto* streaming = std::get_if<Streaming>(&state_);
    return streaming == nullptr ? nullptr : streaming->feed.get();
  }
  // Returns true if the client has stopped reading the response, or has not read all of it in time.
  [[nodiscard]] bool is_stuck(Time now) const;

  void wait_readable();
  void wait_writable();
  void on_readable();
  void on_writable();
  // Examines the connection's first bytes. Returns true if the socket was handed over to another protocol, or
  // if more bytes are needed to decide. Returns false for HTTP/1.1.
  [[nodiscard]] bool is_for_others(std::string_view bytes);
  void take_bytes(std::string_view bytes);
  // Both methods return false if they have rejected the request or closed the connection.
  [[nodiscard]] bool look_at_header(Reading& reading);
  [[nodiscard]] bool count_body(const Reading& reading);
  void refuse(const RequestReader::Refusal& refusal);
  void dispatch();
  void begin_next_request();

  // Writes as much as the socket accepts. Returns true if all output has been written.
  [[nodiscard]] bool write_out();
  void on_all_written();
  void pump();
  void end_stream();
  void linger();

  ConnectionHome& home_;
  RequestHandler& handler_;
  const ClientId client_ = home_.loop.new_client_id();
  Accepted accepted_;
  State state_;
  bool is_new_ = true;  // True until the first bytes have identified the protocol.
  bool is_waiting_readable_ = false;
  bool is_waiting_writable_ = false;
  bool close_after_ = false;
  bool is_http_1_0_ = false;            // True if the current request uses HTTP/1.0.
  bool is_head_ = false;                // True for a HEAD request, whose response has no body.
  std::string pending_;                 // Input that has been read but not parsed yet.
  std::size_t counted_body_bytes_ = 0;  // This request's share of the context's `incoming_body_bytes`.
  Outgoing out_;
  std::optional<Time> stuck_at_;  // Set only while the socket is not writable.
  SendProgress progress_;
};

}  // namespace parley::gateway
