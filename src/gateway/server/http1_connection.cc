#include "gateway/server/http1_connection.h"

#include <array>
#include <span>
#include <utility>

#include "base/request_too_large.h"
#include "gateway/http/request_errors.h"
#include "gateway/net/free_buffer.h"
#include "gateway/peer_wire/frame_wire.h"

namespace parley::gateway {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t kMaxWriteBuffers = 16;  // The most buffers that one write passes to the socket.
// A client may pipeline its next request during a streaming response. That input is buffered until the
// response ends, and the connection is closed if the input exceeds this size.
constexpr std::size_t kMaxInputWhileStreamingBytes = 16'384;
constexpr std::string_view kHttp2Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

// Returns nullopt if more bytes are needed to identify the protocol.
std::optional<ConnectionProtocol> detect_protocol(std::string_view bytes) {
  for (const auto& [preface, protocol] : {std::pair(kHttp2Preface, ConnectionProtocol::http2),
                                          std::pair(kPeerPreface, ConnectionProtocol::peer)}) {
    const std::size_t size_bytes = std::min(bytes.size(), preface.size());
    if (bytes.substr(0, size_bytes) == preface.substr(0, size_bytes)) {
      return size_bytes == preface.size() ? std::optional(protocol) : std::nullopt;
    }
  }
  return ConnectionProtocol::http1;
}

base::Error parse_failure_error(const Http1Parser::Rejection& rejection) {
  switch (rejection.status) {
    case 408:
      return request_too_slow();
    case 413:
      return base::request_too_large(rejection.body_bytes);
    case 503:
      return too_many_uploads();
    default:
      return malformed_http(rejection.message);
  }
}

}  // namespace

Http1Connection::Http1Connection(ConnectionContext& context, RequestHandler& handler, AcceptedSocket accepted)
    : context_(context), handler_(handler), accepted_(std::move(accepted)), progress_(context.limits) {}

Http1Connection::~Http1Connection() = default;

void Http1Connection::start() {
  // A new connection gets the short header timeout to start a request, not the long idle timeout.
  state_ = Idle{Clock::now() + context_.limits.header_timeout};
  wait_readable();
}

void Http1Connection::start_with_error(Response response) {
  state_ = Handling{};
  response.close = true;
  respond(std::move(response));
}

void Http1Connection::close() {
  if (is<Closed>()) {
    return;
  }
  if (is<Streaming>()) {
    end_stream();
  }
  state_ = Closed{};
  context_.release_body(counted_body_bytes_);
  out_.clear();
  accepted_.socket->close();
  context_.remove_connection(accepted_.id);
}

void Http1Connection::drain() {
  if (is<Idle>() || is<Reading>()) {
    close();
  } else {
    close_after_response_ = true;
  }
}

bool Http1Connection::is_client_stalled(Time now) const {
  const bool is_without_progress = write_deadline_ && *write_deadline_ <= now;
  if (const auto* writing = std::get_if<Writing>(&state_)) {
    return is_without_progress || writing->deadline <= now;
  }
  const auto* streaming = std::get_if<Streaming>(&state_);
  return streaming != nullptr &&
         (is_without_progress || (!streaming->is_download && streaming->feed->is_client_too_slow(now)));
}

bool Http1Connection::is_timer_due(Time now) const {
  if (const auto* idle = std::get_if<Idle>(&state_)) {
    return idle->deadline <= now;
  }
  if (const auto* reading = std::get_if<Reading>(&state_)) {
    return reading->deadline <= now;
  }
  if (const auto* lingering = std::get_if<Lingering>(&state_)) {
    return lingering->deadline <= now;
  }
  return is_client_stalled(now) || (write_deadline_ && progress_.is_due(now)) ||
         (feed() != nullptr && feed()->has_deadline_passed(now));
}

void Http1Connection::on_timer(Time now) {
  if (write_deadline_ && progress_.sample(*accepted_.socket, now)) {
    write_deadline_ = now + context_.limits.write_timeout;
  }
  if (is<Reading>()) {
    reject({408, {}, {}});
  } else if (is<Idle>() || is<Lingering>() || is_client_stalled(now)) {
    close();
  } else if (feed() != nullptr && feed()->has_deadline_passed(now)) {
    feed()->on_deadline();
  }
}

// ---- Receiving ----

void Http1Connection::wait_readable() {
  if (std::exchange(is_waiting_readable_, true)) {
    return;
  }
  accepted_.socket->when_readable([self = shared_from_this(), &loop = context_.loop] {
    loop.post_for(self->client_, TaskKind::requests, [self] {
      self->is_waiting_readable_ = false;
      self->on_readable();
    });
  });
}

void Http1Connection::on_readable() {
  if (is<Closed>() || is<Handling>() || is<Writing>()) {
    return;
  }
  const auto got = accepted_.socket->read(context_.scratch);
  if (got.has_ended) {
    close();  // The client has disconnected or has shut down its sending side.
    return;
  }
  context_.bytes_read += got.bytes;
  const std::string_view bytes(context_.scratch.data(), got.bytes);
  if (is<Streaming>()) {
    unparsed_input_.append(bytes);
    if (unparsed_input_.size() > kMaxInputWhileStreamingBytes) {
      close();
      return;
    }
  } else if (!is<Lingering>()) {
    process_input(bytes);
  }
  if (is<Idle>() || is<Reading>() || is<Streaming>() || is<Lingering>()) {
    wait_readable();
  }
}

bool Http1Connection::maybe_switch_protocol(std::string_view bytes) {
  // If TLS negotiated HTTP/2, use it whatever the first bytes are. If they are not the HTTP/2 preface, that
  // is an HTTP/2 protocol error (RFC 9113, 3.4).
  const tls::Stream* const tls_stream = accepted_.socket->tls();
  const auto protocol = tls_stream != nullptr && tls_stream->protocol() == "h2"
                            ? std::optional(ConnectionProtocol::http2)
                            : detect_protocol(bytes);
  if (!protocol) {
    unparsed_input_ = bytes;
    return true;
  }
  is_protocol_unknown_ = false;
  if (*protocol == ConnectionProtocol::http1) {
    return false;
  }
  state_ = Closed{};
  context_.switch_protocol(std::move(accepted_), *protocol, bytes);
  return true;
}

void Http1Connection::process_input(std::string_view bytes) {
  std::string combined;
  if (!unparsed_input_.empty()) {
    combined = std::exchange(unparsed_input_, {});
    combined.append(bytes);
    bytes = combined;
  }
  if (is_protocol_unknown_ && !bytes.empty() && maybe_switch_protocol(bytes)) {
    return;
  }
  while (is<Idle>() && bytes.starts_with("\r\n")) {
    bytes.remove_prefix(2);  // Some clients send an extra CRLF after a request (RFC 9112, 2.2).
  }
  while (!bytes.empty()) {
    if (is<Idle>()) {
      state_ = Reading{std::make_unique<Http1Parser>(
                           RequestLimits{context_.limits.max_header_bytes, context_.limits.max_body_bytes}),
                       Clock::now() + context_.limits.header_timeout};
    }
    auto& reading = std::get<Reading>(state_);
    const bool had_header = reading.parser->has_header();
    const auto progress = reading.parser->feed(bytes);
    bytes.remove_prefix(progress.consumed_bytes);
    if (progress.rejection) {
      reject(*progress.rejection);
      return;
    }
    if ((!had_header && reading.parser->has_header() && !on_headers_complete(reading)) ||
        !count_body(reading)) {
      return;
    }
    if (progress.is_done) {
      unparsed_input_ = bytes;
      dispatch();
      return;
    }
    if (progress.consumed_bytes == 0) {
      break;
    }
  }
  unparsed_input_ = bytes;
}

bool Http1Connection::on_headers_complete(Reading& reading) {
  reading.deadline = Clock::now() + context_.limits.body_timeout;
  if (reading.parser->take_expect_continue() && reading.parser->announces_body()) {
    out_.add(std::string("HTTP/1.1 100 Continue\r\n\r\n"));
    if (!write_output()) {
      close();  // If even these 25 bytes do not fit into the socket, the client is not reading.
      return false;
    }
  }
  return true;
}

bool Http1Connection::count_body(const Reading& reading) {
  if (context_.count_body(counted_body_bytes_, reading.parser->body_bytes())) {
    return true;
  }
  reject({503, {}, {}});
  return false;
}

void Http1Connection::reject(const Http1Parser::Rejection& rejection) {
  context_.release_body(counted_body_bytes_);
  free_buffer(unparsed_input_);
  const auto* const reading = std::get_if<Reading>(&state_);
  const Request head = reading != nullptr ? reading->parser->head_for_rejection() : Request();
  Response response = handler_.make_rejection(head, rejection.status, parse_failure_error(rejection));
  response.close = true;
  is_head_request_ = false;
  state_ = Handling{};
  respond(std::move(response));
}

void Http1Connection::dispatch() {
  context_.release_body(counted_body_bytes_);
  auto request = std::get<Reading>(state_).parser->take_request();
  if (!request) {
    reject(request.error());
    return;
  }
  state_ = Handling{};
  is_http_1_0_ = request->version == HttpVersion::http_1_0;
  is_head_request_ = request->verb == Verb::head;
  close_after_response_ =
      close_after_response_ || is_http_1_0_ || !request->keep_alive || context_.is_draining;
  handler_.handle(shared_from_this(), *std::move(request));
}

void Http1Connection::begin_next_request() {
  state_ = Idle{Clock::now() + context_.limits.idle_timeout};
  if (unparsed_input_.empty()) {
    wait_readable();
    return;
  }
  // Parse the next pipelined request in a new task. A client may have sent thousands, and handling them
  // directly would recurse once for each.
  context_.loop.post_for(client_, TaskKind::requests, [self = shared_from_this()] {
    if (!self->is<Idle>()) {
      return;
    }
    self->process_input({});
    if (self->is<Idle>() || self->is<Reading>()) {
      self->wait_readable();
    }
  });
}

// ---- Sending ----

void Http1Connection::respond(Response response) {
  if (!is<Handling>()) {
    return;  // The client has disconnected.
  }
  state_ = Writing{Clock::now() + context_.limits.response_timeout};
  charge_response_body(response, *context_.response_budget);
  context_.responses_by_status[response.status] += 1;
  close_after_response_ = close_after_response_ || response.close;
  response.close = close_after_response_;
  out_.add(format_http1_head(response, Framing::content_length));
  if (!is_head_request_) {
    out_.add_body(response);
  }
  if (write_output()) {
    on_all_written();
  }
}

void Http1Connection::begin_stream(StreamStart start) {
  if (!is<Handling>()) {
    return;
  }
  context_.open_streams += 1;
  context_.responses_by_status[start.head.status] += 1;
  start.head.close = close_after_response_;
  const bool is_download = start.head.streamed_bytes.has_value();
  const Framing framing = is_download    ? Framing::content_length
                          : is_http_1_0_ ? Framing::until_close
                                         : Framing::chunked;
  out_.add(format_http1_head(start.head, framing));
  state_ = Streaming{std::make_unique<StreamFeed>(std::move(start), framing == Framing::chunked,
                                                  context_.limits, *context_.response_budget),
                     is_download};
  wait_readable();
  (void)write_output();
}

void Http1Connection::set_stream_handle(std::unique_ptr<service::StreamHandle> handle) {
  if (auto* const stream = feed()) {
    stream->set_stream_handle(std::move(handle));
  }
}

void Http1Connection::wake() {
  if (auto* const stream = feed()) {
    stream->on_wake(is_waiting_writable_, Clock::now());
    write_stream();
  }
}

void Http1Connection::write_stream() {
  for (auto* stream = feed(); stream != nullptr && !is_waiting_writable_; stream = feed()) {
    stream->fill(out_);
    const bool is_last = stream->has_ended();
    if (out_.empty() && !is_last) {
      return;
    }
    close_after_response_ = close_after_response_ || stream->is_truncated();
    if (!write_output()) {
      return;
    }
    if (is_last) {
      on_all_written();
    } else if (context_.loop.should_yield()) {
      context_.loop.post_for(client_, TaskKind::streams,
                             [self = shared_from_this()] { self->write_stream(); });
      return;
    }
  }
}

void Http1Connection::end_stream() {
  // Replacing the `Streaming` state destroys its StreamFeed. The `Handling` state is only a placeholder here,
  // until the caller sets the next state.
  state_ = Handling{};
  context_.open_streams -= 1;
}

bool Http1Connection::write_output() {
  while (!out_.empty()) {
    std::array<std::string_view, kMaxWriteBuffers> pieces;
    const std::size_t count = out_.peek(pieces);
    const auto written = accepted_.socket->write(std::span(pieces.data(), count));
    if (written.has_ended) {
      close();
      return false;
    }
    if (written.bytes == 0) {
      wait_writable();
      return false;
    }
    context_.bytes_written += written.bytes;
    out_.consume(written.bytes);
  }
  write_deadline_.reset();
  if (auto* const stream = feed()) {
    stream->on_drained();
  }
  return true;
}

void Http1Connection::wait_writable() {
  const auto now = Clock::now();
  write_deadline_ = now + context_.limits.write_timeout;
  progress_.start(*accepted_.socket, now);
  if (auto* const stream = feed()) {
    stream->on_blocked(now);
  }
  if (std::exchange(is_waiting_writable_, true)) {
    return;
  }
  const TaskKind task_kind = is<Streaming>() ? TaskKind::streams : TaskKind::requests;
  accepted_.socket->when_writable([self = shared_from_this(), &loop = context_.loop, task_kind] {
    loop.post_for(self->client_, task_kind, [self] {
      self->is_waiting_writable_ = false;
      self->on_writable();
    });
  });
}

void Http1Connection::on_writable() {
  if ((!is<Writing>() && !is<Streaming>()) || !write_output()) {
    return;
  }
  if (feed() != nullptr && !feed()->has_ended()) {
    write_stream();
  } else {
    on_all_written();
  }
}

void Http1Connection::on_all_written() {
  if (is<Streaming>()) {
    end_stream();
  }
  if (close_after_response_ || context_.is_draining) {
    linger();
  } else {
    begin_next_request();
  }
}

// Closing a socket that has unread input resets the connection, and the client may then lose the last
// response. So this method shuts down only the sending side, and further input is discarded for a while.
void Http1Connection::linger() {
  state_ = Lingering{Clock::now() + context_.limits.linger};
  free_buffer(unparsed_input_);
  if (accepted_.socket->shutdown_send()) {
    wait_readable();
  } else {
    close();
  }
}

}  // namespace parley::gateway
