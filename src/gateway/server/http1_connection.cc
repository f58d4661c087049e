#include "gateway/server/http1_connection.h"

#include <array>
#include <span>
#include <utility>

#include "base/request_too_large.h"
#include "gateway/http/request_errors.h"
#include "gateway/peer_wire/frame_wire.h"
#include "gateway/rpc/connect_protocol.h"

namespace parley::gateway {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t kMaxPieces = 16;            // The most buffers that one write passes to the socket.
constexpr std::size_t kMaxUnaskedBytes = 16'384;  // Input that a client may send during a streaming response.
constexpr std::string_view kHttp2Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

// Returns nullopt if more bytes are needed to identify the protocol.
std::optional<Speech> speech_of(std::string_view bytes) {
  for (const auto& [greeting, speech] :
       {std::pair(kHttp2Preface, Speech::http2), std::pair(kNodeGreeting, Speech::node)}) {
    const std::size_t size_bytes = std::min(bytes.size(), greeting.size());
    if (bytes.substr(0, size_bytes) == greeting.substr(0, size_bytes)) {
      return size_bytes == greeting.size() ? std::optional(speech) : std::nullopt;
    }
  }
  return Speech::http1;
}

base::Error error_of(const RequestReader::Refusal& refusal) {
  switch (refusal.status) {
    case 408:
      return request_too_slow();
    case 413:
      return base::request_too_large(refusal.body_bytes);
    case 503:
      return too_many_uploads();
    default:
      return malformed_http(refusal.words);
  }
}

}  // namespace

Http1Connection::Http1Connection(ConnectionHome& home, RequestHandler& handler, Accepted accepted)
    : home_(home), handler_(handler), accepted_(std::move(accepted)), progress_(home.limits) {}

Http1Connection::~Http1Connection() = default;

void Http1Connection::start() {
  // A new connection gets the short header timeout to start a request, not the long idle timeout.
  state_ = Idle{Clock::now() + home_.limits.header_timeout};
  wait_readable();
}

void Http1Connection::start_refused(Response response) {
  state_ = Answering{};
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
  home_.release_body(counted_body_bytes_);
  out_.clear();
  accepted_.socket->close();
  home_.gone(accepted_.id);
}

void Http1Connection::drain() {
  if (is<Idle>() || is<Reading>()) {
    close();
  } else {
    close_after_ = true;
  }
}

bool Http1Connection::is_stuck(Time now) const {
  const bool is_without_progress = stuck_at_ && *stuck_at_ <= now;
  if (const auto* writing = std::get_if<Writing>(&state_)) {
    return is_without_progress || writing->closed_at <= now;
  }
  const auto* streaming = std::get_if<Streaming>(&state_);
  return streaming != nullptr &&
         (is_without_progress || (!streaming->is_download && streaming->feed->is_late(now)));
}

bool Http1Connection::is_due(Time now) const {
  if (const auto* idle = std::get_if<Idle>(&state_)) {
    return idle->closed_at <= now;
  }
  if (const auto* reading = std::get_if<Reading>(&state_)) {
    return reading->refused_at <= now;
  }
  if (const auto* lingering = std::get_if<Lingering>(&state_)) {
    return lingering->closed_at <= now;
  }
  return is_stuck(now) || (stuck_at_ && progress_.is_due(now)) ||
         (feed() != nullptr && feed()->is_deadline(now));
}

void Http1Connection::on_due(Time now) {
  if (stuck_at_ && progress_.sample(*accepted_.socket, now)) {
    stuck_at_ = now + home_.limits.write_timeout;
  }
  if (is<Reading>()) {
    refuse({408, {}, {}});
  } else if (is<Idle>() || is<Lingering>() || is_stuck(now)) {
    close();
  } else if (feed() != nullptr && feed()->is_deadline(now)) {
    feed()->on_deadline();
  }
}

// ---- Receiving ----

void Http1Connection::wait_readable() {
  if (std::exchange(is_waiting_readable_, true)) {
    return;
  }
  accepted_.socket->when_readable([self = shared_from_this(), &loop = home_.loop] {
    loop.post_for(self->client_, Lane::requests, [self] {
      self->is_waiting_readable_ = false;
      self->on_readable();
    });
  });
}

void Http1Connection::on_readable() {
  if (is<Closed>() || is<Answering>() || is<Writing>()) {
    return;
  }
  const auto got = accepted_.socket->read(home_.scratch);
  if (got.has_ended) {
    close();  // The client has disconnected or has shut down its sending side.
    return;
  }
  home_.bytes_read += got.bytes;
  const std::string_view bytes(home_.scratch.data(), got.bytes);
  if (is<Streaming>()) {
    pending_.append(bytes);
    if (pending_.size() > kMaxUnaskedBytes) {
      close();
      return;
    }
  } else if (!is<Lingering>()) {
    take_bytes(bytes);
  }
  if (is<Idle>() || is<Reading>() || is<Streaming>() || is<Lingering>()) {
    wait_readable();
  }
}

bool Http1Connection::is_for_others(std::string_view bytes) {
  // A client that negotiated HTTP/2 must speak it: other bytes are an invalid preface (RFC 9113, 3.4).
  const tls::Stream* const secured = accepted_.socket->tls();
  const auto speech =
      secured != nullptr && secured->protocol() == "h2" ? std::optional(Speech::http2) : speech_of(bytes);
  if (!speech) {
    pending_ = bytes;
    return true;
  }
  is_new_ = false;
  if (*speech == Speech::http1) {
    return false;
  }
  state_ = Closed{};
  home_.hand_over(std::move(accepted_), *speech, bytes);
  return true;
}

void Http1Connection::take_bytes(std::string_view bytes) {
  std::string kept;
  if (!pending_.empty()) {
    kept = std::exchange(pending_, {});
    kept.append(bytes);
    bytes = kept;
  }
  if (is_new_ && !bytes.empty() && is_for_others(bytes)) {
    return;
  }
  while (is<Idle>() && bytes.starts_with("\r\n")) {
    bytes.remove_prefix(2);  // Some clients send an extra CRLF after a request (RFC 9112, 2.2).
  }
  while (!bytes.empty()) {
    if (is<Idle>()) {
      state_ = Reading{std::make_unique<RequestReader>(
                           RequestLimits{home_.limits.max_header_bytes, home_.limits.max_body_bytes}),
                       Clock::now() + home_.limits.header_timeout};
    }
    auto& reading = std::get<Reading>(state_);
    const bool had_header = reading.reader->has_header();
    const auto progress = reading.reader->feed(bytes);
    bytes.remove_prefix(progress.consumed_bytes);
    if (progress.refusal) {
      refuse(*progress.refusal);
      return;
    }
    if ((!had_header && reading.reader->has_header() && !look_at_header(reading)) || !count_body(reading)) {
      return;
    }
    if (progress.is_done) {
      pending_ = bytes;
      dispatch();
      return;
    }
    if (progress.consumed_bytes == 0) {
      break;
    }
  }
  pending_ = bytes;
}

bool Http1Connection::look_at_header(Reading& reading) {
  reading.refused_at = Clock::now() + home_.limits.body_timeout;
  if (reading.reader->take_expectation() && reading.reader->announces_body()) {
    out_.add(std::string("HTTP/1.1 100 Continue\r\n\r\n"));
    if (!write_out()) {
      close();  // If even these 25 bytes do not fit into the socket, the client is not reading.
      return false;
    }
  }
  return true;
}

bool Http1Connection::count_body(const Reading& reading) {
  if (home_.count_body(counted_body_bytes_, reading.reader->body_bytes())) {
    return true;
  }
  refuse({503, {}, {}});
  return false;
}

void Http1Connection::refuse(const RequestReader::Refusal& refusal) {
  home_.release_body(counted_body_bytes_);
  pending_ = {};
  Response response = error_response(error_of(refusal));
  response.status = refusal.status;
  response.close = true;
  is_head_ = false;
  state_ = Answering{};
  respond(std::move(response));
}

void Http1Connection::dispatch() {
  home_.release_body(counted_body_bytes_);
  auto request = std::get<Reading>(state_).reader->take();
  if (!request) {
    refuse(request.error());
    return;
  }
  state_ = Answering{};
  is_http_1_0_ = request->version == HttpVersion::http_1_0;
  is_head_ = request->verb == Verb::head;
  close_after_ = close_after_ || is_http_1_0_ || !request->keep_alive || home_.is_draining;
  handler_.handle(shared_from_this(), *std::move(request));
}

void Http1Connection::begin_next_request() {
  state_ = Idle{Clock::now() + home_.limits.idle_timeout};
  if (pending_.empty()) {
    wait_readable();
    return;
  }
  // Parse the next pipelined request in a new task. A client may have sent thousands, and handling them
  // directly would recurse once for each.
  home_.loop.post_for(client_, Lane::requests, [self = shared_from_this()] {
    if (!self->is<Idle>()) {
      return;
    }
    self->take_bytes({});
    if (self->is<Idle>() || self->is<Reading>()) {
      self->wait_readable();
    }
  });
}

// ---- Sending ----

void Http1Connection::respond(Response response) {
  if (!is<Answering>()) {
    return;  // The client has disconnected.
  }
  state_ = Writing{Clock::now() + home_.limits.answer_timeout};
  charge_answer(response, *home_.answers);
  home_.answers_by_status[response.status] += 1;
  close_after_ = close_after_ || response.close;
  response.close = close_after_;
  out_.add(head_of(response, Framing::by_length));
  if (!is_head_) {
    out_.add_body(response);
  }
  if (write_out()) {
    on_all_written();
  }
}

void Http1Connection::begin_stream(StreamStart start) {
  if (!is<Answering>()) {
    return;
  }
  home_.streams += 1;
  home_.answers_by_status[start.head.status] += 1;
  start.head.close = close_after_;
  const bool is_download = start.head.streamed_bytes.has_value();
  const Framing framing = is_download    ? Framing::by_length
                          : is_http_1_0_ ? Framing::by_end
                                         : Framing::by_chunks;
  out_.add(head_of(start.head, framing));
  state_ = Streaming{std::make_unique<StreamFeed>(std::move(start), framing == Framing::by_chunks,
                                                  home_.limits, *home_.answers),
                     is_download};
  wait_readable();
  (void)write_out();
}

void Http1Connection::keep(std::unique_ptr<service::StreamHandle> handle) {
  if (auto* const stream = feed()) {
    stream->keep(std::move(handle));
  }
}

void Http1Connection::wake() {
  if (auto* const stream = feed()) {
    stream->on_wake(is_waiting_writable_, Clock::now());
    pump();
  }
}

void Http1Connection::pump() {
  for (auto* stream = feed(); stream != nullptr && !is_waiting_writable_; stream = feed()) {
    stream->fill(out_);
    const bool is_last = stream->has_ended();
    if (out_.empty() && !is_last) {
      return;
    }
    close_after_ = close_after_ || stream->is_broken();
    if (!write_out()) {
      return;
    }
    if (is_last) {
      on_all_written();
    } else if (home_.loop.should_yield()) {
      home_.loop.post_for(client_, Lane::streams, [self = shared_from_this()] { self->pump(); });
      return;
    }
  }
}

void Http1Connection::end_stream() {
  state_ = Answering{};  // Destroys the stream's feed. The caller sets the next state.
  home_.streams -= 1;
}

bool Http1Connection::write_out() {
  while (!out_.empty()) {
    std::array<std::string_view, kMaxPieces> pieces;
    const std::size_t count = out_.look(pieces);
    const auto written = accepted_.socket->write(std::span(pieces.data(), count));
    if (written.has_ended) {
      close();
      return false;
    }
    if (written.bytes == 0) {
      wait_writable();
      return false;
    }
    home_.bytes_written += written.bytes;
    out_.drop(written.bytes);
  }
  stuck_at_.reset();
  if (auto* const stream = feed()) {
    stream->on_taken();
  }
  return true;
}

void Http1Connection::wait_writable() {
  const auto now = Clock::now();
  stuck_at_ = now + home_.limits.write_timeout;
  progress_.start(*accepted_.socket, now);
  if (auto* const stream = feed()) {
    stream->on_blocked(now);
  }
  if (std::exchange(is_waiting_writable_, true)) {
    return;
  }
  const Lane lane = is<Streaming>() ? Lane::streams : Lane::requests;
  accepted_.socket->when_writable([self = shared_from_this(), &loop = home_.loop, lane] {
    loop.post_for(self->client_, lane, [self] {
      self->is_waiting_writable_ = false;
      self->on_writable();
    });
  });
}

void Http1Connection::on_writable() {
  if ((!is<Writing>() && !is<Streaming>()) || !write_out()) {
    return;
  }
  if (feed() != nullptr && !feed()->has_ended()) {
    pump();
  } else {
    on_all_written();
  }
}

void Http1Connection::on_all_written() {
  if (is<Streaming>()) {
    end_stream();
  }
  if (close_after_ || home_.is_draining) {
    linger();
  } else {
    begin_next_request();
  }
}

// Closing a socket that has unread input resets the connection, and the client may then lose the last
// response. So this method shuts down only the sending side, and further input is discarded for a while.
void Http1Connection::linger() {
  state_ = Lingering{Clock::now() + home_.limits.linger};
  pending_ = {};
  if (accepted_.socket->end_sending()) {
    wait_readable();
  } else {
    close();
  }
}

}  // namespace parley::gateway
