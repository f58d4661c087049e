// Http2Stream is one request and its response on an HTTP/2 connection, from the first header until the stream
// closes. nghttp2 pulls the response body from the stream as the client's flow-control window allows.
//
// The connection owns the stream, and handlers hold weak pointers to it. Used only on the network thread.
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

#include "gateway/http/exchange.h"
#include "gateway/http/output_queue.h"
#include "gateway/http/stream_feed.h"
#include "gateway/server/client_connection.h"

namespace parley::gateway {

class Http2Connection;

class Http2Stream final : public Exchange, public std::enable_shared_from_this<Http2Stream> {
 public:
  using Time = std::chrono::steady_clock::time_point;

  Http2Stream(ConnectionContext& context, Http2Connection& connection, std::int32_t id);
  ~Http2Stream() override;
  Http2Stream(const Http2Stream&) = delete;
  Http2Stream& operator=(const Http2Stream&) = delete;

  // The connection forwards nghttp2's callbacks to these methods.
  void on_header(std::string_view name, std::string_view value);
  void on_headers_complete();
  void on_body(std::string_view bytes);
  void on_request_complete();
  [[nodiscard]] bool is_request_complete() const { return is_request_complete_; }
  // Called when the stream or its connection has closed. The connection then releases the stream.
  void on_closed();

  [[nodiscard]] bool is_timer_due(Time now) const;
  void on_timer(Time now);

  // The following methods implement Exchange.
  [[nodiscard]] ClientId client() const override { return client_; }
  [[nodiscard]] bool is_operator() const override;
  [[nodiscard]] std::string remote_host() const override;
  void respond(Response response) override;
  void begin_stream(StreamStart start) override;
  void set_stream_handle(std::unique_ptr<service::StreamHandle> handle) override;
  void wake() override;

 private:
  struct Reading {  // The request has not arrived completely.
    Time deadline;
  };
  struct Handling {};  // The handler is processing the request.
  struct Writing {     // The response is being written.
    Time deadline;     // The whole response must be written by then, even if the client keeps reading.
  };
  struct Streaming {
    std::unique_ptr<StreamFeed> feed;
    bool is_download;  // A download has no deadline while it makes progress.
  };
  struct Closed {};
  using State = std::variant<Reading, Handling, Writing, Streaming, Closed>;

  template <class Kind>
  [[nodiscard]] bool is() const {
    return std::holds_alternative<Kind>(state_);
  }
  [[nodiscard]] StreamFeed* feed() const {
    const auto* streaming = std::get_if<Streaming>(&state_);
    return streaming == nullptr ? nullptr : streaming->feed.get();
  }
  [[nodiscard]] bool is_client_stalled(Time now) const;
  [[nodiscard]] bool is_stalled_for(std::chrono::milliseconds timeout, Time now) const;
  [[nodiscard]] std::chrono::milliseconds download_timeout() const;

  void add_header(std::string_view name, std::string_view value);
  // Enters the Closed state, and releases the stream's buffers and its share of the Listener's counters.
  void release_resources();
  void receive_messages(std::string_view bytes);
  // Counts the request's headers and body against the limit for all incoming requests. Returns false if that
  // limit is exceeded.
  [[nodiscard]] bool count_buffered_bytes(std::size_t body_bytes);
  void reject(unsigned status, const base::Error& error);
  void send_head(const Response& response, bool has_more);
  // nghttp2's data source callback. Copies the next bytes of the response body into `into`.
  [[nodiscard]] ssize_t provide_data(std::span<char> into, std::uint32_t& flags);
  void send_trailers(const Fields& trailers) const;

  ConnectionContext& context_;
  Http2Connection* connection_;  // Null once the stream has closed.
  const ClientId client_;
  const std::int32_t id_;
  State state_;
  Request request_;
  std::shared_ptr<MessageReceiver> receiver_;  // Set only for a streaming request.
  std::string partial_message_;                // The start of an incomplete message for `receiver_`.
  std::size_t header_bytes_ = 0;
  std::size_t counted_body_bytes_ = 0;  // This request's share of the context's `incoming_body_bytes`.
  bool has_headers_ = false;
  bool is_head_request_ = false;  // True for a HEAD request, whose response has no body.
  bool has_duplicate_header_ = false;
  bool is_request_complete_ = false;
  // True while the stream has no output, and nghttp2 has therefore stopped asking for data. wake() makes
  // nghttp2 ask again.
  bool is_deferred_ = false;
  OutputQueue out_;
  Fields trailers_;
  Time last_progress_at_;  // When output last became available, or was last taken by nghttp2.
};

}  // namespace parley::gateway
