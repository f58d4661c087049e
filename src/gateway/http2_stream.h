// Http2Stream: one request of a connection of HTTP/2, from its first header until both ends are done with it.
// What it has to send it gives whenever nghttp2 asks: as much as the client has room for. Private to gateway.
// Owned by: its connection; answering code holds it weakly. The gateway's thread alone.
#pragma once

#include <nghttp2/nghttp2.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "gateway/client_connection.h"
#include "gateway/exchange.h"
#include "gateway/outgoing.h"
#include "gateway/stream_feed.h"

namespace parley::gateway {

class Http2Connection;

class Http2Stream final : public Exchange, public std::enable_shared_from_this<Http2Stream> {
 public:
  using Time = std::chrono::steady_clock::time_point;

  Http2Stream(ConnectionHome& home, Http2Connection& connection, std::int32_t id);
  ~Http2Stream() override;
  Http2Stream(const Http2Stream&) = delete;
  Http2Stream& operator=(const Http2Stream&) = delete;

  // What comes, as nghttp2 tells it.
  void on_header(std::string_view name, std::string_view value);
  void on_head();
  void on_body(std::string_view bytes);
  void on_request_over();
  [[nodiscard]] bool is_request_over() const { return is_request_over_; }
  // The client has gone, or all is said. Its connection drops it.
  void on_gone();

  [[nodiscard]] bool is_due(Time now) const;
  void on_due(Time now);

  // Exchange
  [[nodiscard]] ClientId client() const override { return client_; }
  [[nodiscard]] bool is_operator() const override;
  [[nodiscard]] std::string other_host() const override;
  void respond(Response response) override;
  void begin_stream(StreamStart start) override;
  void keep(std::unique_ptr<service::StreamHandle> handle) override;
  void wake() override;

 private:
  struct Reading {  // the request is not all there
    Time refused_at;
  };
  struct Answering {};  // it is being carried out
  struct Writing {      // its answer
    Time closed_at;     // however much the client has taken
  };
  struct Streaming {
    std::unique_ptr<StreamFeed> feed;
    bool is_download;  // A download has no deadline while it makes progress.
  };
  struct Gone {};
  using State = std::variant<Reading, Answering, Writing, Streaming, Gone>;

  template <class Kind>
  [[nodiscard]] bool is() const {
    return std::holds_alternative<Kind>(state_);
  }
  [[nodiscard]] StreamFeed* feed() const {
    const auto* streaming = std::get_if<Streaming>(&state_);
    return streaming == nullptr ? nullptr : streaming->feed.get();
  }
  [[nodiscard]] bool is_stuck(Time now) const;
  [[nodiscard]] bool is_stalled_for(std::chrono::milliseconds timeout, Time now) const;
  [[nodiscard]] std::chrono::milliseconds download_timeout() const;

  void add_header(std::string_view name, std::string_view value);
  // Nothing of it is kept any more.
  void let_go();
  void hear(std::string_view bytes);
  // False: it is too much together with all others.
  [[nodiscard]] bool count_held(std::size_t body_bytes);
  void refuse(unsigned status, const base::Error& error);
  void send_head(const Response& response, bool has_more);
  [[nodiscard]] ssize_t give(std::span<char> into, std::uint32_t& flags);
  void send_trailers(const Fields& trailers) const;

  ConnectionHome& home_;
  Http2Connection* connection_;  // none: it has gone
  const ClientId client_;
  const std::int32_t id_;
  State state_;
  Request request_;
  std::shared_ptr<Listener> listener_;
  std::string heard_;  // of a message that is not all there
  std::size_t header_bytes_ = 0;
  std::size_t counted_body_bytes_ = 0;  // in the home
  bool has_head_ = false;
  bool is_head_ = false;  // of the answer nothing but its head is wanted
  bool is_malformed_ = false;
  bool is_request_over_ = false;
  bool is_deferred_ = false;  // nghttp2 asks again when it is told to
  Outgoing out_;
  Fields trailers_;
  Time moved_at_;  // when it had nothing to send, or the client took some
};

}  // namespace parley::gateway
