#include "gateway/server/http2_connection.h"

#include <algorithm>
#include <array>
#include <functional>
#include <span>
#include <utility>

#include "gateway/net/free_buffer.h"

namespace parley::gateway {
namespace {

using Clock = std::chrono::steady_clock;

// A connection stops collecting frames for one socket write once it has this many bytes.
constexpr std::size_t kMaxOutputBatchBytes = 64UL * 1024;
// Input is passed to nghttp2 in pieces of this size, so that the connection can yield the network thread
// between pieces. A request can be as short as about a dozen bytes, so a single read may hold thousands of
// requests.
constexpr std::size_t kInputPieceBytes = 256;
constexpr std::int32_t kConnectionWindowBytes = 8 * 1024 * 1024;
// The rate limit for RST_STREAM. A client may legitimately cancel thousands of calls at once, but a client
// that resets streams without end is disconnected.
constexpr std::uint64_t kResetBurst = 10'000;
constexpr std::uint64_t kResetsPerSecond = 1'000;
// Graceful shutdown sends two GOAWAY frames. This is the time between them, in which the first reaches the
// client and stops it from opening more streams.
constexpr std::chrono::milliseconds kFinalGoawayDelay{100};
// Once the connection carries bulk data, such as a download, the socket's queue of unsent bytes is limited to
// this size. HTTP/2 stream priorities cannot reorder bytes that the kernel already holds. Without the limit,
// the response to an ordinary call would wait behind a long queue of bulk data.
constexpr int kMaxUnsentBytes = 32 * 1024;

// gRPC's core library identifies itself by its private setting GRPC_ALLOW_TRUE_BINARY_METADATA.
bool is_from_grpc_core(const nghttp2_settings& settings) {
  constexpr std::int32_t kAllowTrueBinaryMetadata = 0xfe03;
  return std::ranges::any_of(std::span(settings.iv, settings.niv), [](const nghttp2_settings_entry& entry) {
    return entry.settings_id == kAllowTrueBinaryMetadata;
  });
}

}  // namespace

// nghttp2 calls these functions while it parses or serializes frames, so they must not destroy the session.
struct Http2Connection::Callbacks {
  static Http2Stream* stream_of(nghttp2_session* session, std::int32_t id) {
    return static_cast<Http2Stream*>(nghttp2_session_get_stream_user_data(session, id));
  }

  static int on_begin_headers(nghttp2_session* session, const nghttp2_frame* frame, void* user) {
    if (frame->hd.type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST) {
      auto& self = *static_cast<Http2Connection*>(user);
      const std::int32_t id = frame->hd.stream_id;
      const auto stream = std::make_shared<Http2Stream>(self.context_, self, id);
      self.streams_.emplace(id, stream);
      nghttp2_session_set_stream_user_data(session, id, stream.get());
    }
    return 0;
  }

  static int on_header(nghttp2_session* session, const nghttp2_frame* frame, const std::uint8_t* name,
                       std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
                       std::uint8_t /*flags*/, void* /*user*/) {
    if (auto* const stream = stream_of(session, frame->hd.stream_id)) {
      stream->on_header({reinterpret_cast<const char*>(name), name_size},
                        {reinterpret_cast<const char*>(value), value_size});
    }
    return 0;
  }

  static int on_data(nghttp2_session* session, std::uint8_t /*flags*/, std::int32_t id,
                     const std::uint8_t* bytes, std::size_t size, void* /*user*/) {
    if (auto* const stream = stream_of(session, id)) {
      stream->on_body({reinterpret_cast<const char*>(bytes), size});
    }
    return 0;
  }

  static int on_frame_received(nghttp2_session* session, const nghttp2_frame* frame, void* user) {
    auto& self = *static_cast<Http2Connection*>(user);
    if (frame->hd.type == NGHTTP2_SETTINGS && !std::exchange(self.has_client_settings_, true) &&
        !is_from_grpc_core(frame->settings)) {
      self.reset_filter_.disable();
    }
    if (frame->hd.type != NGHTTP2_DATA && frame->hd.type != NGHTTP2_HEADERS) {
      return 0;
    }
    if (auto* const stream = stream_of(session, frame->hd.stream_id)) {
      if (frame->hd.type == NGHTTP2_HEADERS) {
        stream->on_headers_complete();
      }
      if ((frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0) {
        stream->on_request_complete();
      }
    }
    return 0;
  }

  // If a response is complete while the client is still sending the request, resets the stream to stop the
  // client. The reset must wait until the response's last frame is sent, because RST_STREAM overtakes queued
  // frames.
  static int on_frame_sent(nghttp2_session* session, const nghttp2_frame* frame, void* /*user*/) {
    const bool is_end = (frame->hd.type == NGHTTP2_DATA || frame->hd.type == NGHTTP2_HEADERS) &&
                        (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    const auto* const stream = is_end ? stream_of(session, frame->hd.stream_id) : nullptr;
    if (stream != nullptr && !stream->is_request_complete()) {
      nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, frame->hd.stream_id, NGHTTP2_NO_ERROR);
    }
    return 0;
  }

  static int on_stream_close(nghttp2_session* /*session*/, std::int32_t id, std::uint32_t /*reason*/,
                             void* user) {
    auto& self = *static_cast<Http2Connection*>(user);
    if (const auto found = self.streams_.extract(id)) {
      found.mapped()->on_closed();
    }
    return 0;
  }
};

Http2Connection::Http2Connection(ConnectionContext& context, AcceptedSocket accepted)
    : context_(context),
      accepted_(std::move(accepted)),
      progress_(context.limits),
      last_input_at_(Clock::now()) {}

Http2Connection::~Http2Connection() = default;

void Http2Connection::begin_session() {
  nghttp2_session_callbacks* callbacks = nullptr;
  nghttp2_session_callbacks_new(&callbacks);
  nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, Callbacks::on_begin_headers);
  nghttp2_session_callbacks_set_on_header_callback(callbacks, Callbacks::on_header);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, Callbacks::on_data);
  nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, Callbacks::on_frame_received);
  nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, Callbacks::on_frame_sent);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, Callbacks::on_stream_close);
  nghttp2_option* options = nullptr;
  nghttp2_option_new(&options);
  nghttp2_option_set_no_closed_streams(options, 1);
  nghttp2_option_set_stream_reset_rate_limit(options, kResetBurst, kResetsPerSecond);
  nghttp2_session* const session = context_.frame_buffer.new_server_session(callbacks, this, options);
  session_.reset(session);
  nghttp2_option_del(options);
  nghttp2_session_callbacks_del(callbacks);
  const std::array<nghttp2_settings_entry, 4> settings = {
      {{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, context_.limits.max_http2_streams},
       // Requests are limited to about this size, so flow control practically never delays one.
       {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, 1024 * 1024},
       {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, static_cast<std::uint32_t>(context_.limits.max_header_bytes)},
       {NGHTTP2_SETTINGS_NO_RFC7540_PRIORITIES, 1}}};
  nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
  nghttp2_session_set_local_window_size(session, NGHTTP2_FLAG_NONE, 0, kConnectionWindowBytes);
}

void Http2Connection::start(std::string_view first_bytes) {
  begin_session();
  process_input(first_bytes);
}

void Http2Connection::close() {
  if (!session_) {
    return;
  }
  for (const auto& [id, stream] : std::exchange(streams_, {})) {
    stream->on_closed();
  }
  session_.reset();
  free_buffer(out_);
  out_charge_ = {};
  accepted_.socket->close();
  context_.remove_connection(accepted_.id);
}

// Begins a graceful shutdown, which uses two GOAWAY frames. The first names no last stream, so requests that
// are already in flight are still served. on_timer() sends the second, which names the last stream that will
// be served.
void Http2Connection::drain() {
  if (session_ && !final_goaway_at_) {
    nghttp2_submit_shutdown_notice(session_.get());
    final_goaway_at_ = Clock::now() + kFinalGoawayDelay;
    schedule_flush();
  }
}

// Extends the connection's timeouts if the client's TCP stack has acknowledged part of a backlog of output. A
// client with a backlog may answer a PING late, because the PING queues behind the backlog, first in this
// node's kernel and then in the client's. This node cannot observe the queue in the client's kernel. It
// therefore lets the PING's reply arrive up to `idle_timeout` after the last progress.
void Http2Connection::sample_progress(Time now) {
  if (!progress_.sample(*accepted_.socket, now)) {
    return;
  }
  last_data_progress_at_ = now;
  backlog_deadline_ = now + context_.limits.idle_timeout;
  if (is_waiting_writable_) {
    close_at_ = now + context_.limits.write_timeout;
  }
}

bool Http2Connection::is_unresponsive(Time now) const {
  return pinged_at_ && *pinged_at_ + context_.limits.ping_timeout <= now && backlog_deadline_ <= now;
}

bool Http2Connection::is_timer_due(Time now) const {
  const bool is_silent =
      pinged_at_ ? is_unresponsive(now) : last_input_at_ + context_.limits.ping_after <= now;
  return is_silent || progress_.is_due(now) || (close_at_ && *close_at_ <= now) ||
         (final_goaway_at_ && *final_goaway_at_ <= now) ||
         std::ranges::any_of(streams_, [now](const auto& item) { return item.second->is_timer_due(now); });
}

void Http2Connection::on_timer(Time now) {
  sample_progress(now);
  if ((close_at_ && *close_at_ <= now) || is_unresponsive(now)) {
    close();
    return;
  }
  if (!pinged_at_ && last_input_at_ + context_.limits.ping_after <= now) {
    pinged_at_ = now;
    progress_.start(*accepted_.socket, now);
    nghttp2_submit_ping(session_.get(), NGHTTP2_FLAG_NONE, nullptr);
  }
  if (final_goaway_at_ && *final_goaway_at_ <= now) {
    final_goaway_at_ = Time::max();
    nghttp2_submit_goaway(session_.get(), NGHTTP2_FLAG_NONE,
                          nghttp2_session_get_last_proc_stream_id(session_.get()), NGHTTP2_NO_ERROR, nullptr,
                          0);
  }
  for (const auto& [id, stream] : streams_) {
    if (stream->is_timer_due(now)) {
      stream->on_timer(now);
    }
  }
  schedule_flush();
}

// ---- Receiving ----

void Http2Connection::wait_readable() {
  if (session_) {
    accepted_.socket->when_readable([self = shared_from_this(), &loop = context_.loop] {
      loop.post_for(self->client_, TaskKind::requests, [self] { self->on_readable(); });
    });
  }
}

void Http2Connection::on_readable() {
  if (!session_) {
    return;
  }
  const auto got = accepted_.socket->read(context_.scratch);
  if (got.has_ended) {
    close();
    return;
  }
  if (got.bytes > 0 && !is_lingering_) {
    context_.bytes_read += got.bytes;
    last_input_at_ = Clock::now();
    pinged_at_.reset();
    process_input({context_.scratch.data(), got.bytes});
  } else {
    wait_readable();
  }
}

void Http2Connection::process_input(std::string_view bytes) {
  const std::function<void(std::string_view)> receive = [this](std::string_view rest) {
    if (session_ &&
        nghttp2_session_mem_recv(session_.get(), reinterpret_cast<const std::uint8_t*>(rest.data()),
                                 rest.size()) < 0) {
      close();  // The input is invalid, or nghttp2 has detected a flood of control frames, such as PINGs.
    }
  };
  do {
    const std::string_view piece = bytes.substr(0, kInputPieceBytes);
    bytes.remove_prefix(piece.size());
    reset_filter_.filter(piece, receive);
  } while (session_ && !bytes.empty() && !context_.loop.should_yield());
  if (session_ && !bytes.empty()) {
    context_.loop.post_for(client_, TaskKind::requests,
                           [self = shared_from_this(), rest = std::string(bytes)] {
                             if (self->session_) {
                               self->process_input(rest);
                             }
                           });
  } else {
    wait_readable();
  }
  schedule_flush();
}

// ---- Sending ----

void Http2Connection::schedule_flush(TaskKind task_kind) {
  if (!std::exchange(is_flush_scheduled_.at(std::to_underlying(task_kind)), true)) {
    context_.loop.post_for(client_, task_kind,
                           [self = shared_from_this(), task_kind] { self->flush(task_kind); });
  }
}

void Http2Connection::flush_after_wake() {
  if (context_.loop.is_last_task_of_client()) {
    // The temporary pointer keeps this object alive if the write closes the connection.
    shared_from_this()->flush(TaskKind::streams);
  } else {
    schedule_flush(TaskKind::streams);
  }
}

// Gives a stream that carries a download or a large response a low HTTP/2 priority. Concurrent downloads are
// interleaved, so that they share the connection evenly. Large responses take precedence over downloads and
// are sent one at a time, because the client has only a limited time to read each large response.
void Http2Connection::deprioritize(std::int32_t stream_id, BulkKind kind) {
  const nghttp2_extpri priority = kind == BulkKind::download
                                      ? nghttp2_extpri{.urgency = NGHTTP2_EXTPRI_URGENCY_LOW, .inc = 1}
                                      : nghttp2_extpri{.urgency = NGHTTP2_EXTPRI_URGENCY_LOW - 1, .inc = 0};
  nghttp2_session_change_extpri_stream_priority(session_.get(), stream_id, &priority,
                                                /*ignore_client_signal=*/1);
  accepted_.socket->limit_unsent_bytes(kMaxUnsentBytes);
}

void Http2Connection::flush(TaskKind task_kind) {
  is_flush_scheduled_.at(std::to_underlying(task_kind)) = false;
  while (session_ && !is_waiting_writable_ && !is_lingering_) {
    if (!serialize_frames()) {
      close();
    } else if (out_.empty()) {
      return_output_buffer();
      linger_if_finished();
      return;
    } else if (!write_output()) {
      return;
    } else if (context_.loop.should_yield()) {
      schedule_flush(task_kind);
      return;
    }
  }
}

void Http2Connection::borrow_output_buffer() {
  if (out_.empty() && out_.capacity() < context_.spare_output.capacity()) {
    out_.swap(context_.spare_output);
  }
}

void Http2Connection::return_output_buffer() {
  if (out_.capacity() > context_.spare_output.capacity()) {
    out_.swap(context_.spare_output);
  }
  free_buffer(out_);
}

bool Http2Connection::serialize_frames() {
  borrow_output_buffer();
  while (out_.size() < kMaxOutputBatchBytes) {
    const std::uint8_t* bytes = nullptr;
    const ssize_t size = nghttp2_session_mem_send(session_.get(), &bytes);
    if (size <= 0) {
      return size == 0;
    }
    out_.append(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size));
  }
  return true;
}

bool Http2Connection::write_output() {
  while (written_bytes_ < out_.size()) {
    const std::array<std::string_view, 1> rest = {std::string_view(out_).substr(written_bytes_)};
    const auto written = accepted_.socket->write(rest);
    if (written.has_ended) {
      close();
      return false;
    }
    if (written.bytes == 0) {
      const auto now = Clock::now();
      close_at_ = now + context_.limits.write_timeout;
      progress_.start(*accepted_.socket, now);
      if (out_.size() < out_.capacity() / 2) {
        // The response budget is charged below only for the buffer's size. Free the unused capacity, so that
        // a blocked connection does not hold much more memory than it is charged for.
        out_.shrink_to_fit();
      }
      out_charge_ = context_.response_budget->charge(out_.size());
      is_waiting_writable_ = true;
      accepted_.socket->when_writable([self = shared_from_this(), &loop = context_.loop] {
        loop.post_for(self->client_, TaskKind::requests, [self] {
          self->is_waiting_writable_ = false;
          if (self->session_ && self->write_output()) {
            self->schedule_flush();
          }
        });
      });
      return false;
    }
    context_.bytes_written += written.bytes;
    written_bytes_ += written.bytes;
  }
  out_.clear();
  written_bytes_ = 0;
  out_charge_ = {};
  close_at_.reset();
  return true;
}

// Once nghttp2 has nothing more to read or write, shuts down only the socket's sending side, as
// Http1Connection::linger() does. Closing the socket at once could reset the connection before the client has
// read the last frames.
void Http2Connection::linger_if_finished() {
  if (nghttp2_session_want_read(session_.get()) != 0 || nghttp2_session_want_write(session_.get()) != 0) {
    return;
  }
  is_lingering_ = true;
  close_at_ = Clock::now() + context_.limits.linger;
  if (!accepted_.socket->shutdown_send()) {
    close();
  }
}

}  // namespace parley::gateway
