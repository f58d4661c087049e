#include "gateway/server/http2_stream.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/request_too_large.h"
#include "gateway/http/http2_field.h"
#include "gateway/http/request_errors.h"
#include "gateway/net/free_buffer.h"
#include "gateway/rpc/connect_protocol.h"
#include "gateway/rpc/dialect.h"
#include "gateway/rpc/message_codec.h"
#include "gateway/server/http2_connection.h"

namespace parley::gateway {
namespace {

using Clock = std::chrono::steady_clock;

// While the Listener has more unread responses than this, a client must read each response within
// kOverloadedResponseTimeout. The threshold is above the limit for calls in flight. Even if all calls in
// flight finish at once, their responses therefore do not normally reach the threshold, as long as the
// clients keep reading.
constexpr std::size_t kUnreadResponsesThreshold = 30'000;
constexpr auto kOverloadedResponseTimeout = std::chrono::seconds(2);
constexpr std::size_t kHeaderOverheadBytes = 32;  // HTTP/2 adds this to the size of each header field.
constexpr std::size_t kTypicalHeaderCount = 8;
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

Http2Stream::Http2Stream(ConnectionContext& context, Http2Connection& connection, std::int32_t id)
    : context_(context),
      connection_(&connection),
      client_(connection.client()),
      id_(id),
      state_(Reading{Clock::now() + context.limits.body_timeout}) {
  request_.version = HttpVersion::http_2;
  request_.headers.reserve(kTypicalHeaderCount);
}

Http2Stream::~Http2Stream() = default;

// ---- Receiving ----

void Http2Stream::on_header(std::string_view name, std::string_view value) {
  header_bytes_ += name.size() + value.size() + kHeaderOverheadBytes;
  if (has_headers_ || header_bytes_ > context_.limits.max_header_bytes) {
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
      has_duplicate_header_ = has_duplicate_header_ || name != "host" || request_.header(name) != value;
      return;
    }
  }
  request_.headers.emplace_back(name, value);
}

void Http2Stream::on_headers_complete() {
  if (std::exchange(has_headers_, true)) {
    return;
  }
  if (header_bytes_ > context_.limits.max_header_bytes) {
    reject(431, malformed_http("The request headers are larger than " +
                               std::to_string(context_.limits.max_header_bytes) + " bytes."));
  } else if (has_duplicate_header_) {
    reject(400, malformed_http("A request header appears more than once."));
  } else if (!count_buffered_bytes(0)) {
    reject(503, too_many_uploads());
  } else {
    receiver_ = context_.handler.open_message_stream(shared_from_this(), request_);
  }
}

void Http2Stream::on_body(std::string_view bytes) {
  if (receiver_) {
    receive_messages(bytes);
    return;
  }
  if (!is<Reading>()) {
    return;  // The request has already been rejected.
  }
  request_.body.append(bytes);
  const auto message_bytes = announced_message_bytes(request_);
  if (message_bytes.value_or(0) > base::kMaxRequestBytes ||
      request_.body.size() > context_.limits.max_body_bytes) {
    reject(413, base::request_too_large(message_bytes));
  } else if (!count_buffered_bytes(request_.body.size())) {
    reject(503, too_many_uploads());
  }
}

// Counts this request's headers and `body_bytes` towards the limit on buffered request data. Returns false if
// that limit is exceeded. HPACK can expand a few bytes into large headers, so their decoded size is counted,
// and doubled to cover the overhead of storing them.
bool Http2Stream::count_buffered_bytes(std::size_t body_bytes) {
  return context_.count_body(counted_body_bytes_, 2 * header_bytes_ + body_bytes);
}

// Splits the body of a streaming request into messages for `receiver_`. Each message is preceded by five
// bytes: a flag and the length.
void Http2Stream::receive_messages(std::string_view bytes) {
  partial_message_.append(bytes);
  if (!count_buffered_bytes(partial_message_.size())) {
    receiver_->on_rejected(too_many_uploads());
  }
  std::string_view rest = partial_message_;
  while (receiver_ && !receiver_->is_finished() && rest.size() >= kEnvelopeHeaderBytes) {
    const std::size_t size_bytes = envelope_message_bytes(rest);
    if (size_bytes > receiver_->max_message_bytes()) {
      receiver_->on_rejected(base::request_too_large(size_bytes));
    } else if (rest.front() != 0 && rest.front() != kCompressedFlag) {
      receiver_->on_rejected(unsupported_compression());
    } else if (rest.size() < kEnvelopeHeaderBytes + size_bytes) {
      break;
    } else {
      const std::string_view message = rest.substr(kEnvelopeHeaderBytes, size_bytes);
      rest.front() == kCompressedFlag ? receiver_->on_compressed_message(message)
                                      : receiver_->on_message(message);
      rest.remove_prefix(kEnvelopeHeaderBytes + size_bytes);
    }
  }
  if (receiver_ && !receiver_->is_finished()) {
    partial_message_.erase(0, partial_message_.size() - rest.size());
  } else {
    free_buffer(partial_message_);
  }
}

void Http2Stream::on_request_complete() {
  is_request_complete_ = true;
  if (const auto receiver = std::exchange(receiver_, nullptr)) {
    receiver->on_end();
  } else if (is<Reading>()) {
    context_.release_body(counted_body_bytes_);
    state_ = Handling{};
    is_head_request_ = request_.verb == Verb::head;
    context_.handler.handle(shared_from_this(), std::move(request_));
  }
}

void Http2Stream::reject(unsigned status, const base::Error& error) {
  context_.release_body(counted_body_bytes_);
  free_buffer(request_.body);
  is_head_request_ = request_.verb == Verb::head;
  respond(context_.handler.make_rejection(request_, status, error));
}

void Http2Stream::on_closed() {
  release_resources();
  connection_ = nullptr;
}

void Http2Stream::release_resources() {
  context_.open_streams -= is<Streaming>() ? 1 : 0;
  context_.unread_responses -= is<Writing>() ? 1 : 0;
  state_ = Closed{};
  if (const auto receiver = std::exchange(receiver_, nullptr)) {
    receiver->on_end();
  }
  context_.release_body(counted_body_bytes_);
  out_.clear();
}

// ---- Timeouts ----

// A stream is stalled if it has had data to send for `timeout` without progress. Waiting behind other streams
// does not count, as long as this stream's window is open and the connection makes progress.
bool Http2Stream::is_stalled_for(std::chrono::milliseconds timeout, Time now) const {
  if (is_deferred_ || now < last_progress_at_ + timeout) {
    return false;
  }
  const bool is_window_open = nghttp2_session_get_stream_remote_window_size(connection_->session(), id_) > 0;
  return !is_window_open || connection_->last_data_progress_at() + timeout <= now;
}

// Many clients reopen a flow-control window only after consuming half of it. A slow reader with a large
// window then shows no progress for a long time, so a download's timeout grows by one `write_timeout` for
// each MiB of the client's window, up to kMaxWindowMib.
std::chrono::milliseconds Http2Stream::download_timeout() const {
  constexpr std::uint32_t kMaxWindowMib = 16;
  const std::uint32_t window_bytes =
      nghttp2_session_get_remote_settings(connection_->session(), NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE);
  return context_.limits.write_timeout * (1 + std::min(window_bytes >> 20U, kMaxWindowMib));
}

bool Http2Stream::is_client_stalled(Time now) const {
  if (const auto* writing = std::get_if<Writing>(&state_)) {
    const bool is_evicted_by_overload =
        context_.unread_responses > kUnreadResponsesThreshold &&
        writing->deadline - context_.limits.response_timeout + kOverloadedResponseTimeout <= now;
    return is_stalled_for(context_.limits.write_timeout, now) || is_evicted_by_overload ||
           writing->deadline <= now;
  }
  const auto* streaming = std::get_if<Streaming>(&state_);
  if (streaming == nullptr) {
    return false;
  }
  return streaming->is_download
             ? is_stalled_for(download_timeout(), now)
             : is_stalled_for(context_.limits.write_timeout, now) || feed()->is_client_too_slow(now);
}

bool Http2Stream::is_timer_due(Time now) const {
  if (const auto* reading = std::get_if<Reading>(&state_)) {
    return reading->deadline <= now;
  }
  return is_client_stalled(now) || (feed() != nullptr && feed()->has_deadline_passed(now));
}

void Http2Stream::on_timer(Time now) {
  if (is<Reading>()) {
    reject(408, request_too_slow());
  } else if (feed() != nullptr && !is_client_stalled(now)) {
    feed()->on_deadline();
  } else {
    release_resources();
    nghttp2_submit_rst_stream(connection_->session(), NGHTTP2_FLAG_NONE, id_, NGHTTP2_CANCEL);
    connection_->schedule_flush();
  }
}

// ---- Sending ----

std::string Http2Stream::remote_host() const {
  return connection_ != nullptr ? connection_->remote_host() : "";
}
bool Http2Stream::is_operator() const { return connection_ != nullptr && connection_->is_operator(); }

void Http2Stream::respond(Response response) {
  if (!is<Handling>() && !(is<Reading>() && has_headers_)) {
    return;  // The stream has closed, for example because the client cancelled it.
  }
  last_progress_at_ = Clock::now();
  state_ = Writing{last_progress_at_ + context_.limits.response_timeout};
  context_.unread_responses += 1;
  charge_response_body(response, *context_.response_budget);
  context_.responses_by_status[response.status] += 1;
  trailers_ = std::move(response.trailers);
  const bool has_body = !is_head_request_ && !response.bytes().empty();
  if (has_body && response.bytes().size() > kLargeResponseBytes) {
    connection_->deprioritize(id_, Http2Connection::BulkKind::large_response);
  }
  send_head(response, has_body || !trailers_.empty());
  if (has_body) {
    out_.add_body(response);
  }
}

void Http2Stream::begin_stream(StreamStart start) {
  if (!is<Handling>() && !(is<Reading>() && has_headers_)) {
    return;
  }
  context_.open_streams += 1;
  context_.responses_by_status[start.head.status] += 1;
  last_progress_at_ = Clock::now();
  const bool is_download = start.head.streamed_bytes.has_value();
  if (is_download) {
    connection_->deprioritize(id_, Http2Connection::BulkKind::download);
  }
  const Response head = std::move(start.head);
  state_ = Streaming{
      std::make_unique<StreamFeed>(std::move(start), false, context_.limits, *context_.response_budget),
      is_download};
  send_head(head, true);
}

void Http2Stream::set_stream_handle(std::unique_ptr<service::StreamHandle> handle) {
  if (auto* const stream = feed()) {
    stream->set_stream_handle(std::move(handle));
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
    last_progress_at_ = now;
    nghttp2_session_resume_data(connection_->session(), id_);
    connection_->flush_after_wake();
  } else {
    stream->on_blocked(now);
  }
}

void Http2Stream::send_head(const Response& response, bool has_more) {
  const std::string status = std::to_string(response.status);
  const std::string date = response.has_browser_headers ? http_date() : std::string();
  const std::string length = std::to_string(response.length_bytes());
  std::vector<nghttp2_nv> fields = {http2_field(":status", status)};
  for (const auto& [name, value] : all_response_headers(response, date)) {
    fields.push_back(http2_field(name, value));
  }
  if (response.has_browser_headers && response.length_bytes() > 0) {
    fields.push_back(http2_field("content-length", length));
  }
  if (is<Streaming>() && !response.streamed_bytes) {
    // A stream of events lasts long, and its headers are rarely repeated. Keeping them in the connection's
    // HPACK table would cost about 1.5 KiB and save almost nothing.
    std::ranges::for_each(fields, [](nghttp2_nv& field) { field.flags = NGHTTP2_NV_FLAG_NO_INDEX; });
  }
  nghttp2_data_provider provider{};
  provider.source.ptr = this;
  provider.read_callback = [](nghttp2_session*, std::int32_t, std::uint8_t* to, std::size_t capacity,
                              std::uint32_t* flags, nghttp2_data_source* source, void*) {
    return static_cast<Http2Stream*>(source->ptr)
        ->provide_data({reinterpret_cast<char*>(to), capacity}, *flags);
  };
  nghttp2_submit_response(connection_->session(), id_, fields.data(), fields.size(),
                          has_more ? &provider : nullptr);
  connection_->schedule_flush();
}

ssize_t Http2Stream::provide_data(std::span<char> into, std::uint32_t& flags) {
  if (is<Closed>()) {
    // Returning this code makes nghttp2 reset the stream, so that the client does not assume that the
    // response is complete.
    return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
  }
  auto* const stream = feed();
  if (stream != nullptr && out_.empty()) {
    stream->fill(out_);
    if (stream->is_truncated()) {
      return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    }
  }
  const std::size_t size_bytes = out_.move_to(into);
  const auto now = Clock::now();
  last_progress_at_ = now;
  connection_->on_data_progress(now);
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
    stream->on_drained();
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
