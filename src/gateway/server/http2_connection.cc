#include "gateway/server/http2_connection.h"

#include <algorithm>
#include <array>
#include <functional>
#include <span>
#include <utility>

namespace parley::gateway {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t kMostFramedBytes = 64UL * 1024;  // Output that is collected for one write.
constexpr std::size_t kKeptBytes = 16UL * 1024;  // The largest output buffer that is kept between writes.
// A request can be as short as ten bytes, so even one read may hold more work than fits into a task.
constexpr std::size_t kInputPieceBytes = 256;
constexpr std::int32_t kConnectionWindowBytes = 8 * 1024 * 1024;
// The rate limit for RST_STREAM. A client may legitimately cancel thousands of calls at once, but a client
// that resets streams without end is disconnected.
constexpr std::uint64_t kResetsAtOnce = 10'000;
constexpr std::uint64_t kResetsPerSecond = 1'000;
// The time between the two GOAWAY frames, in which the client learns that it must open no more streams.
constexpr std::chrono::milliseconds kWordOfTheEnd{100};
// Priorities cannot reorder bytes that the kernel already holds, so the socket's queue of unsent bytes is
// limited to this size once the connection carries bulk data.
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
      const auto stream = std::make_shared<Http2Stream>(self.home_, self, id);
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

  static int on_frame(nghttp2_session* session, const nghttp2_frame* frame, void* user) {
    auto& self = *static_cast<Http2Connection*>(user);
    if (frame->hd.type == NGHTTP2_SETTINGS && !std::exchange(self.has_client_settings_, true) &&
        !is_from_grpc_core(frame->settings)) {
      self.early_resets_.disable();
    }
    if (frame->hd.type != NGHTTP2_DATA && frame->hd.type != NGHTTP2_HEADERS) {
      return 0;
    }
    if (auto* const stream = stream_of(session, frame->hd.stream_id)) {
      if (frame->hd.type == NGHTTP2_HEADERS) {
        stream->on_head();
      }
      if ((frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0) {
        stream->on_request_over();
      }
    }
    return 0;
  }

  // If a response is complete while the client is still sending the request, resets the stream to stop the
  // client. The reset must wait until the response's last frame is sent, because RST_STREAM overtakes queued
  // frames.
  static int on_sent(nghttp2_session* session, const nghttp2_frame* frame, void* /*user*/) {
    const bool is_end = (frame->hd.type == NGHTTP2_DATA || frame->hd.type == NGHTTP2_HEADERS) &&
                        (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    const auto* const stream = is_end ? stream_of(session, frame->hd.stream_id) : nullptr;
    if (stream != nullptr && !stream->is_request_over()) {
      nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, frame->hd.stream_id, NGHTTP2_NO_ERROR);
    }
    return 0;
  }

  static int on_stream_close(nghttp2_session* /*session*/, std::int32_t id, std::uint32_t /*reason*/,
                             void* user) {
    auto& self = *static_cast<Http2Connection*>(user);
    if (const auto found = self.streams_.extract(id)) {
      found.mapped()->on_gone();
    }
    return 0;
  }
};

Http2Connection::Http2Connection(ConnectionHome& home, Accepted accepted)
    : home_(home), accepted_(std::move(accepted)), progress_(home.limits), heard_at_(Clock::now()) {}

Http2Connection::~Http2Connection() = default;

void Http2Connection::begin_session() {
  nghttp2_session_callbacks* callbacks = nullptr;
  nghttp2_session_callbacks_new(&callbacks);
  nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, Callbacks::on_begin_headers);
  nghttp2_session_callbacks_set_on_header_callback(callbacks, Callbacks::on_header);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, Callbacks::on_data);
  nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, Callbacks::on_frame);
  nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, Callbacks::on_sent);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, Callbacks::on_stream_close);
  nghttp2_option* options = nullptr;
  nghttp2_option_new(&options);
  nghttp2_option_set_no_closed_streams(options, 1);
  nghttp2_option_set_stream_reset_rate_limit(options, kResetsAtOnce, kResetsPerSecond);
  nghttp2_session* session = nullptr;
  nghttp2_session_server_new2(&session, callbacks, this, options);
  session_.reset(session);
  nghttp2_option_del(options);
  nghttp2_session_callbacks_del(callbacks);
  const std::array<nghttp2_settings_entry, 4> settings = {
      {{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, 10'000},
       // Requests are limited to about this size, so flow control practically never delays one.
       {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, 1024 * 1024},
       {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, static_cast<std::uint32_t>(home_.limits.max_header_bytes)},
       {NGHTTP2_SETTINGS_NO_RFC7540_PRIORITIES, 1}}};
  nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
  nghttp2_session_set_local_window_size(session, NGHTTP2_FLAG_NONE, 0, kConnectionWindowBytes);
}

void Http2Connection::start(std::string_view first) {
  begin_session();
  take_bytes(first);
}

void Http2Connection::close() {
  if (!session_) {
    return;
  }
  for (const auto& [id, stream] : std::exchange(streams_, {})) {
    stream->on_gone();
  }
  session_.reset();
  out_ = {};
  out_charge_ = {};
  accepted_.socket->close();
  home_.gone(accepted_.id);
}

// Graceful shutdown uses two GOAWAY frames. The first names no last stream, so requests that are already in
// flight are still served. on_timer() sends the second, which names the last stream that will be served.
void Http2Connection::drain() {
  if (session_ && !last_stream_at_) {
    nghttp2_submit_shutdown_notice(session_.get());
    last_stream_at_ = Clock::now() + kWordOfTheEnd;
    touch();
  }
}

// A PING waits behind earlier data, first in this node's kernel and then in the client's. Only the first wait
// is visible here, so the client gets the idle timeout for the second.
void Http2Connection::sample_progress(Time now) {
  if (!progress_.sample(*accepted_.socket, now)) {
    return;
  }
  data_moved_at_ = now;
  backlog_read_by_ = now + home_.limits.idle_timeout;
  if (is_waiting_writable_) {
    stuck_at_ = now + home_.limits.write_timeout;
  }
}

bool Http2Connection::is_unresponsive(Time now) const {
  return pinged_at_ && *pinged_at_ + home_.limits.ping_timeout <= now && backlog_read_by_ <= now;
}

bool Http2Connection::is_due(Time now) const {
  const bool is_silent = pinged_at_ ? is_unresponsive(now) : heard_at_ + home_.limits.ping_after <= now;
  return is_silent || progress_.is_due(now) || (stuck_at_ && *stuck_at_ <= now) ||
         (last_stream_at_ && *last_stream_at_ <= now) ||
         std::ranges::any_of(streams_, [now](const auto& item) { return item.second->is_due(now); });
}

void Http2Connection::on_due(Time now) {
  sample_progress(now);
  if ((stuck_at_ && *stuck_at_ <= now) || is_unresponsive(now)) {
    close();
    return;
  }
  if (!pinged_at_ && heard_at_ + home_.limits.ping_after <= now) {
    pinged_at_ = now;
    progress_.start(*accepted_.socket, now);
    nghttp2_submit_ping(session_.get(), NGHTTP2_FLAG_NONE, nullptr);
  }
  if (last_stream_at_ && *last_stream_at_ <= now) {
    last_stream_at_ = Time::max();
    nghttp2_submit_goaway(session_.get(), NGHTTP2_FLAG_NONE,
                          nghttp2_session_get_last_proc_stream_id(session_.get()), NGHTTP2_NO_ERROR, nullptr,
                          0);
  }
  for (const auto& [id, stream] : streams_) {
    if (stream->is_due(now)) {
      stream->on_due(now);
    }
  }
  touch();
}

// ---- Receiving ----

void Http2Connection::wait_readable() {
  if (session_) {
    accepted_.socket->when_readable([self = shared_from_this(), &loop = home_.loop] {
      loop.post_for(self->client_, Lane::requests, [self] { self->on_readable(); });
    });
  }
}

void Http2Connection::on_readable() {
  if (!session_) {
    return;
  }
  const auto got = accepted_.socket->read(home_.scratch);
  if (got.has_ended) {
    close();
    return;
  }
  if (got.bytes > 0 && !is_lingering_) {
    home_.bytes_read += got.bytes;
    heard_at_ = Clock::now();
    pinged_at_.reset();
    take_bytes({home_.scratch.data(), got.bytes});
  } else {
    wait_readable();
  }
}

void Http2Connection::take_bytes(std::string_view bytes) {
  const std::function<void(std::string_view)> receive = [this](std::string_view rest) {
    if (session_ &&
        nghttp2_session_mem_recv(session_.get(), reinterpret_cast<const std::uint8_t*>(rest.data()),
                                 rest.size()) < 0) {
      close();  // The input is invalid, or the client is flooding the connection with cheap frames.
    }
  };
  do {
    const std::string_view piece = bytes.substr(0, kInputPieceBytes);
    bytes.remove_prefix(piece.size());
    early_resets_.leave_out(piece, receive);
  } while (session_ && !bytes.empty() && !home_.loop.should_yield());
  if (session_ && !bytes.empty()) {
    home_.loop.post_for(client_, Lane::requests, [self = shared_from_this(), rest = std::string(bytes)] {
      if (self->session_) {
        self->take_bytes(rest);
      }
    });
  } else {
    wait_readable();
  }
  touch();
}

// ---- Sending ----

void Http2Connection::touch(Lane lane) {
  if (!std::exchange(is_touched_.at(std::to_underlying(lane)), true)) {
    home_.loop.post_for(client_, lane, [self = shared_from_this(), lane] { self->flush(lane); });
  }
}

// Downloads share the connection evenly. Large responses go one at a time, because each has a deadline.
void Http2Connection::deprioritize(std::int32_t stream_id, Bulk kind) {
  const nghttp2_extpri priority = kind == Bulk::download
                                      ? nghttp2_extpri{.urgency = NGHTTP2_EXTPRI_URGENCY_LOW, .inc = 1}
                                      : nghttp2_extpri{.urgency = NGHTTP2_EXTPRI_URGENCY_LOW - 1, .inc = 0};
  nghttp2_session_change_extpri_stream_priority(session_.get(), stream_id, &priority,
                                                /*ignore_client_signal=*/1);
  accepted_.socket->limit_unsent_bytes(kMaxUnsentBytes);
}

void Http2Connection::flush(Lane lane) {
  is_touched_.at(std::to_underlying(lane)) = false;
  while (session_ && !is_waiting_writable_ && !is_lingering_) {
    if (!frame()) {
      close();
    } else if (out_.empty()) {
      end_if_over();
      return;
    } else if (!write_out()) {
      return;
    } else if (home_.loop.should_yield()) {
      touch(lane);
      return;
    }
  }
}

bool Http2Connection::frame() {
  while (out_.size() < kMostFramedBytes) {
    const std::uint8_t* bytes = nullptr;
    const ssize_t size = nghttp2_session_mem_send(session_.get(), &bytes);
    if (size <= 0) {
      return size == 0;
    }
    out_.append(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size));
  }
  return true;
}

bool Http2Connection::write_out() {
  while (written_bytes_ < out_.size()) {
    const std::array<std::string_view, 1> rest = {std::string_view(out_).substr(written_bytes_)};
    const auto written = accepted_.socket->write(rest);
    if (written.has_ended) {
      close();
      return false;
    }
    if (written.bytes == 0) {
      const auto now = Clock::now();
      stuck_at_ = now + home_.limits.write_timeout;
      progress_.start(*accepted_.socket, now);
      out_charge_ = home_.answers->charge(out_.size());
      is_waiting_writable_ = true;
      accepted_.socket->when_writable([self = shared_from_this(), &loop = home_.loop] {
        loop.post_for(self->client_, Lane::requests, [self] {
          self->is_waiting_writable_ = false;
          if (self->session_ && self->write_out()) {
            self->touch();
          }
        });
      });
      return false;
    }
    home_.bytes_written += written.bytes;
    written_bytes_ += written.bytes;
  }
  if (out_.capacity() > kKeptBytes) {
    out_ = {};
  }
  out_.clear();
  written_bytes_ = 0;
  out_charge_ = {};
  stuck_at_.reset();
  return true;
}

// Once the session is over, shuts down only the sending side, as Http1Connection::linger() does. Closing the
// socket at once could reset the connection before the client has read the last frames.
void Http2Connection::end_if_over() {
  if (nghttp2_session_want_read(session_.get()) != 0 || nghttp2_session_want_write(session_.get()) != 0) {
    return;
  }
  is_lingering_ = true;
  stuck_at_ = Clock::now() + home_.limits.linger;
  if (!accepted_.socket->end_sending()) {
    close();
  }
}

}  // namespace parley::gateway
