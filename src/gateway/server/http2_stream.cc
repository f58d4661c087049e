#include "gateway/server/http2_stream.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/request_too_large.h"
#include "gateway/http/http2_field.h"
#include "gateway/http/request_errors.h"
#include "gateway/rpc/connect_protocol.h"
#include "gateway/rpc/dialect.h"
#include "gateway/rpc/message_codec.h"
#include "gateway/server/http2_connection.h"

namespace parley::gateway {
namespace {

using Clock = std::chrono::steady_clock;

// This threshold is above the limit for calls in flight, so it is exceeded only if clients do not read their
// responses. Unread responses then get the shorter timeout below.
constexpr std::size_t kManyUnread = 30'000;
constexpr auto kPatienceWithMany = std::chrono::seconds(2);
constexpr std::size_t kHeaderOverheadBytes = 32;  // HTTP/2 adds this to the size of each header field.
constexpr std::size_t kUsualHeaders = 8;
// Larger responses, such as a full chunk from ReadFile, are sent with a lower priority.
constexpr std::size_t kLargeResponseBytes = 128UL * 1024;

Verb verb_of_method(std::string_view method) {
  if (method == "POST") {
    return Verb::post;
  }
  if (method == "GET") {
    return Verb::get;
  }
  if (method == "HEAD") {
    return Verb::head;
  }
  return method == "OPTIONS" ? Verb::options : Verb::other;
}

}  // namespace

Http2Stream::Http2Stream(ConnectionHome& home, Http2Connection& connection, std::int32_t id)
    : home_(home),
      connection_(&connection),
      client_(connection.client()),
      id_(id),
      state_(Reading{Clock::now() + home.limits.body_timeout}) {
  request_.version = HttpVersion::http_2;
  request_.headers.reserve(kUsualHeaders);
}

Http2Stream::~Http2Stream() = default;

// ---- Receiving ----

void Http2Stream::on_header(std::string_view name, std::string_view value) {
  header_bytes_ += name.size() + value.size() + kHeaderOverheadBytes;
  if (has_head_ || header_bytes_ > home_.limits.max_header_bytes) {
    return;  // Ignore trailers. Oversized headers are rejected in on_headers_complete().
  }
  if (name == ":method") {
    request_.verb = verb_of_method(value);
  } else if (name == ":path") {
    const auto question = std::min(value.find('?'), value.size());
    request_.path = value.substr(0, question);
    request_.query = value.substr(std::min(question + 1, value.size()));
  } else if (name == ":authority") {
    add_header("host", value);
  } else if (!name.starts_with(':')) {
    add_header(name, value);
  }
}

void Http2Stream::add_header(std::string_view name, std::string_view value) {
  if (name == "host" || name == "authorization" || name == "content-type") {
    if (request_.has_header(name)) {
      is_malformed_ = is_malformed_ || name != "host" || request_.header(name) != value;
      return;
    }
  }
  request_.headers.emplace_back(name, value);
}

void Http2Stream::on_head() {
  if (std::exchange(has_head_, true)) {
    return;
  }
  if (header_bytes_ > home_.limits.max_header_bytes) {
    refuse(431, malformed_http("The header of the request is larger than " +
                               std::to_string(home_.limits.max_header_bytes) + " bytes."));
  } else if (is_malformed_) {
    refuse(400, malformed_http("A header of the request is there twice."));
  } else if (!count_held(0)) {
    refuse(503, too_many_uploads());
  } else {
    listener_ = home_.handler.listen(shared_from_this(), request_);
  }
}

void Http2Stream::on_body(std::string_view bytes) {
  if (listener_) {
    hear(bytes);
    return;
  }
  if (!is<Reading>()) {
    return;  // The request has already been rejected.
  }
  request_.body.append(bytes);
  const auto message_bytes = announced_bytes(request_);
  if (message_bytes.value_or(0) > base::kMaxRequestBytes ||
      request_.body.size() > home_.limits.max_body_bytes) {
    refuse(413, base::request_too_large(message_bytes));
  } else if (!count_held(request_.body.size())) {
    refuse(503, too_many_uploads());
  }
}

// HPACK can expand a few bytes into large headers, so their decoded size counts towards the limit. The size
// is doubled to cover the overhead of storing them.
bool Http2Stream::count_held(std::size_t body_bytes) {
  return home_.count_body(counted_body_bytes_, 2 * header_bytes_ + body_bytes);
}

// Splits the body of a streaming request into messages for `receiver_`. Each message is preceded by five
// bytes: a flag and the length.
void Http2Stream::hear(std::string_view bytes) {
  heard_.append(bytes);
  if (!count_held(heard_.size())) {
    listener_->on_refused(too_many_uploads());
  }
  std::string_view rest = heard_;
  while (listener_ && !listener_->is_over() && rest.size() >= kEnvelopeBytes) {
    const std::size_t size_bytes = told_bytes(rest);
    if (size_bytes > listener_->max_message_bytes()) {
      listener_->on_refused(base::request_too_large(size_bytes));
    } else if (rest.front() != 0 && rest.front() != kCompressedFlag) {
      listener_->on_refused(unsupported_compression());
    } else if (rest.size() < kEnvelopeBytes + size_bytes) {
      break;
    } else {
      const std::string_view message = rest.substr(kEnvelopeBytes, size_bytes);
      rest.front() == kCompressedFlag ? listener_->on_compressed_message(message)
                                      : listener_->on_message(message);
      rest.remove_prefix(kEnvelopeBytes + size_bytes);
    }
  }
  if (listener_ && !listener_->is_over()) {
    heard_.erase(0, heard_.size() - rest.size());
  } else {
    heard_ = {};
  }
}

void Http2Stream::on_request_over() {
  is_request_over_ = true;
  if (const auto listener = std::exchange(listener_, nullptr)) {
    listener->on_end();
  } else if (is<Reading>()) {
    home_.release_body(counted_body_bytes_);
    state_ = Answering{};
    is_head_ = request_.verb == Verb::head;
    home_.handler.handle(shared_from_this(), std::move(request_));
  }
}

void Http2Stream::refuse(unsigned status, const base::Error& error) {
  home_.release_body(counted_body_bytes_);
  request_.body = {};
  is_head_ = request_.verb == Verb::head;
  respond(home_.handler.refusal(request_, status, error));
}

void Http2Stream::on_gone() {
  let_go();
  connection_ = nullptr;
}

void Http2Stream::let_go() {
  home_.streams -= is<Streaming>() ? 1 : 0;
  home_.unread_answers -= is<Writing>() ? 1 : 0;
  state_ = Gone{};
  if (const auto listener = std::exchange(listener_, nullptr)) {
    listener->on_end();
  }
  home_.release_body(counted_body_bytes_);
  out_.clear();
}

// ---- Timeouts ----

// A stream is stalled if it has had data to send for `timeout` without progress. Waiting behind other streams
// does not count, as long as this stream's window is open and the connection makes progress.
bool Http2Stream::is_stalled_for(std::chrono::milliseconds timeout, Time now) const {
  if (is_deferred_ || now < moved_at_ + timeout) {
    return false;
  }
  const bool is_window_open = nghttp2_session_get_stream_remote_window_size(connection_->session(), id_) > 0;
  return !is_window_open || connection_->data_moved_at() + timeout <= now;
}

// Many clients reopen a flow-control window only after consuming half of it. A slow reader with a large
// window therefore shows no progress for a long time, and gets one more write timeout for each MiB of its
// window.
std::chrono::milliseconds Http2Stream::download_timeout() const {
  constexpr std::uint32_t kMaxWindowMib = 16;
  const std::uint32_t window_bytes =
      nghttp2_session_get_remote_settings(connection_->session(), NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE);
  return home_.limits.write_timeout * (1 + std::min(window_bytes >> 20U, kMaxWindowMib));
}

bool Http2Stream::is_stuck(Time now) const {
  if (const auto* writing = std::get_if<Writing>(&state_)) {
    const bool is_crowded_out = home_.unread_answers > kManyUnread &&
                                writing->closed_at - home_.limits.answer_timeout + kPatienceWithMany <= now;
    return is_stalled_for(home_.limits.write_timeout, now) || is_crowded_out || writing->closed_at <= now;
  }
  const auto* streaming = std::get_if<Streaming>(&state_);
  if (streaming == nullptr) {
    return false;
  }
  return streaming->is_download ? is_stalled_for(download_timeout(), now)
                                : is_stalled_for(home_.limits.write_timeout, now) || feed()->is_late(now);
}

bool Http2Stream::is_due(Time now) const {
  if (const auto* reading = std::get_if<Reading>(&state_)) {
    return reading->refused_at <= now;
  }
  return is_stuck(now) || (feed() != nullptr && feed()->is_deadline(now));
}

void Http2Stream::on_due(Time now) {
  if (is<Reading>()) {
    refuse(408, request_too_slow());
  } else if (feed() != nullptr && !is_stuck(now)) {
    feed()->on_deadline();
  } else {
    let_go();
    nghttp2_submit_rst_stream(connection_->session(), NGHTTP2_FLAG_NONE, id_, NGHTTP2_CANCEL);
    connection_->touch();
  }
}

// ---- Sending ----

std::string Http2Stream::other_host() const {
  return connection_ != nullptr ? connection_->other_host() : "";
}
bool Http2Stream::is_operator() const { return connection_ != nullptr && connection_->is_operator(); }

void Http2Stream::respond(Response response) {
  if (!is<Answering>() && !(is<Reading>() && has_head_)) {
    return;  // The client has disconnected.
  }
  moved_at_ = Clock::now();
  state_ = Writing{moved_at_ + home_.limits.answer_timeout};
  home_.unread_answers += 1;
  charge_answer(response, *home_.answers);
  home_.answers_by_status[response.status] += 1;
  trailers_ = std::move(response.trailers);
  const bool has_body = !is_head_ && !response.bytes().empty();
  if (has_body && response.bytes().size() > kLargeResponseBytes) {
    connection_->deprioritize(id_, Http2Connection::Bulk::large_response);
  }
  send_head(response, has_body || !trailers_.empty());
  if (has_body) {
    out_.add_body(response);
  }
}

void Http2Stream::begin_stream(StreamStart start) {
  if (!is<Answering>() && !(is<Reading>() && has_head_)) {
    return;
  }
  home_.streams += 1;
  home_.answers_by_status[start.head.status] += 1;
  moved_at_ = Clock::now();
  const bool is_download = start.head.streamed_bytes.has_value();
  if (is_download) {
    connection_->deprioritize(id_, Http2Connection::Bulk::download);
  }
  send_head(start.head, true);
  state_ = Streaming{std::make_unique<StreamFeed>(std::move(start), false, home_.limits, *home_.answers),
                     is_download};
}

void Http2Stream::keep(std::unique_ptr<service::StreamHandle> handle) {
  if (auto* const stream = feed()) {
    stream->keep(std::move(handle));
  }
}

void Http2Stream::wake() {
  auto* const stream = feed();
  if (stream == nullptr) {
    return;
  }
  const auto now = Clock::now();
  stream->on_wake(!is_deferred_, now);
  if (std::exchange(is_deferred_, false)) {
    moved_at_ = now;
    nghttp2_session_resume_data(connection_->session(), id_);
    connection_->touch(Lane::streams);
  } else {
    stream->on_blocked(now);
  }
}

void Http2Stream::send_head(const Response& response, bool has_more) {
  const std::string status = std::to_string(response.status);
  const std::string date = response.is_for_browsers ? http_date() : std::string();
  const std::string length = std::to_string(response.length_bytes());
  std::vector<nghttp2_nv> fields = {http2_field(":status", status)};
  for (const auto& [name, value] : headers_of(response, date)) {
    fields.push_back(http2_field(name, value));
  }
  if (response.is_for_browsers && response.length_bytes() > 0) {
    fields.push_back(http2_field("content-length", length));
  }
  nghttp2_data_provider provider{};
  provider.source.ptr = this;
  provider.read_callback = [](nghttp2_session*, std::int32_t, std::uint8_t* to, std::size_t room,
                              std::uint32_t* flags, nghttp2_data_source* source, void*) {
    return static_cast<Http2Stream*>(source->ptr)->give({reinterpret_cast<char*>(to), room}, *flags);
  };
  nghttp2_submit_response(connection_->session(), id_, fields.data(), fields.size(),
                          has_more ? &provider : nullptr);
  connection_->touch();
}

ssize_t Http2Stream::give(std::span<char> into, std::uint32_t& flags) {
  if (is<Gone>()) {
    // Resets the stream, so the response does not look complete.
    return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
  }
  auto* const stream = feed();
  if (stream != nullptr && out_.empty()) {
    stream->fill(out_);
    if (stream->is_broken()) {
      return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    }
  }
  const std::size_t size_bytes = out_.take(into);
  const auto now = Clock::now();
  moved_at_ = now;
  connection_->on_data_moved(now);
  if (!out_.empty()) {
    if (stream != nullptr) {
      stream->on_blocked(now);
    }
  } else if (stream == nullptr || stream->has_ended()) {
    flags |= NGHTTP2_DATA_FLAG_EOF;
    if (const Fields& last = stream == nullptr ? trailers_ : stream->trailers(); !last.empty()) {
      flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
      send_trailers(last);
    }
  } else {
    stream->on_taken();
    if (size_bytes == 0) {
      is_deferred_ = true;
      return NGHTTP2_ERR_DEFERRED;
    }
  }
  return static_cast<ssize_t>(size_bytes);
}

void Http2Stream::send_trailers(const Fields& trailers) const {
  std::vector<nghttp2_nv> fields;
  fields.reserve(trailers.size());
  for (const auto& [name, value] : trailers) {
    fields.push_back(http2_field(name, value));
  }
  nghttp2_submit_trailer(connection_->session(), id_, fields.data(), fields.size());
}

}  // namespace parley::gateway
