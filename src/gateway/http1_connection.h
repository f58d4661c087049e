// Http1Connection: one connection of HTTP/1.1, from its acceptance to its end (docs/architecture.md has the
// states). It holds no buffer while it waits: bytes are read into one of the gateway's, and written at once
// as far as the socket takes them. Private to gateway. Owned by: the gateway's list, and whatever waits for
// its socket. The gateway's thread alone.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "gateway/client_connection.h"
#include "gateway/exchange.h"
#include "gateway/outgoing.h"
#include "gateway/request_reader.h"
#include "gateway/send_progress.h"
#include "gateway/stream_feed.h"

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
  // Answers before anything was read, and closes.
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
  // What it is at, with what belongs to that alone: until when it may last, above all.
  struct Idle {  // no byte of a request is there
    Time closed_at;
  };
  struct Reading {  // a part of one is
    std::unique_ptr<RequestReader> reader;
    Time refused_at;
  };
  struct Answering {};  // it is being carried out; nothing is read
  struct Writing {      // its answer
    Time closed_at;     // however much the client has taken: a byte now and then buys no time
  };
  struct Streaming {  // its answer goes on until somebody ends it; reading shows that the client lives
    std::unique_ptr<StreamFeed> feed;
    bool is_download;  // A download has no deadline while it makes progress.
  };
  struct Lingering {  // the last answer is out; the client may read it before the connection ends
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
  // The client takes nothing, or not enough of what it was sent.
  [[nodiscard]] bool is_stuck(Time now) const;

  void wait_readable();
  void wait_writable();
  void on_readable();
  void on_writable();
  // Its first bytes: true if they are, or may become, those of somebody else.
  [[nodiscard]] bool is_for_others(std::string_view bytes);
  void take_bytes(std::string_view bytes);
  // False: the request was refused.
  [[nodiscard]] bool look_at_header(Reading& reading);
  [[nodiscard]] bool count_body(const Reading& reading);
  void refuse(const RequestReader::Refusal& refusal);
  void dispatch();
  void begin_next_request();

  // Writes as much as the socket takes. True: all of it is out.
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
  bool is_new_ = true;  // nothing of it was looked at yet
  bool is_waiting_readable_ = false;
  bool is_waiting_writable_ = false;
  bool close_after_ = false;
  bool is_http_1_0_ = false;            // the request that is being answered
  bool is_head_ = false;                // of the answer nothing but its head is wanted
  std::string pending_;                 // read, but not looked at yet
  std::size_t counted_body_bytes_ = 0;  // of this request, in the home
  Outgoing out_;
  std::optional<Time> stuck_at_;  // while the socket takes nothing
  SendProgress progress_;
};

}  // namespace parley::gateway
