#include "gateway/legacy_grpc_peer/grpc_peer_wire.h"

#include <nghttp2/nghttp2.h>

#include <array>
#include <cstdint>
#include <utility>

#include "gateway/http/http2_field.h"
#include "gateway/http/output_queue.h"
#include "gateway/rpc/grpc_protocol.h"
#include "gateway/rpc/message_codec.h"
#include "node/peer/peer_codec.h"

namespace parley::gateway {

namespace {

// The size limit for a frame until the peer's Hello has been accepted.
constexpr std::size_t kMaxGrpcHelloBytes = 64UL * 1024;

}  // namespace

void InboundGrpcWire::refuse(const std::string& reason) {
  is_refused_ = true;
  out_->finish(base::refused(base::Code::failed_precondition, "NODE_REFUSED", reason));
}

void InboundGrpcWire::close() {
  owner_ = nullptr;
  out_->finish({.code = base::Code::ok});
}

void InboundGrpcWire::on_message(std::string_view message) { owner_->on_frame(message); }

void InboundGrpcWire::on_end() {
  if (auto* const owner = std::exchange(owner_, nullptr)) {
    out_->finish({.code = base::Code::ok});
    owner->on_end({});
  }
}

void InboundGrpcWire::on_rejected(const base::Error& /*reason*/) { on_end(); }

std::size_t InboundGrpcWire::max_message_bytes() const {
  return allows_large_frames_ ? node::kMaxFrame_bytes : kMaxGrpcHelloBytes;
}

namespace {

constexpr std::int32_t kGrpcWireWindowBytes = 8 * 1024 * 1024;
constexpr std::size_t kFullGrpcWireBytes = 1024UL * 1024;
// Values of the grpc-status trailer.
constexpr std::string_view kFailedPrecondition = "9";
constexpr std::string_view kUnimplemented = "12";

class OutboundGrpcWire final : public PeerWire, public std::enable_shared_from_this<OutboundGrpcWire> {
 public:
  OutboundGrpcWire(EventLoop& loop, std::unique_ptr<Socket> socket, std::span<char> scratch,
                   KeepaliveOptions keepalive, Owner& owner)
      : loop_(loop), socket_(std::move(socket)), scratch_(scratch), keepalive_(keepalive), owner_(&owner) {}
  ~OutboundGrpcWire() override = default;
  OutboundGrpcWire(const OutboundGrpcWire&) = delete;
  OutboundGrpcWire& operator=(const OutboundGrpcWire&) = delete;

  void start(const std::string& host);

  void send(std::string frame) override;
  [[nodiscard]] bool is_full() const override { return queued_bytes_ >= kFullGrpcWireBytes; }
  void allow_large_frames() override {}
  // The reason is not sent, because this end is the gRPC client, and only a server can send a status.
  void refuse(const std::string& /*reason*/) override { close(); }
  void close() override;

 private:
  struct SessionDeleter {
    void operator()(nghttp2_session* session) const { nghttp2_session_del(session); }
  };

  void schedule_flush();
  void flush();
  void wait_readable();
  void on_readable();
  void on_keepalive_tick();
  void on_header(std::string_view name, std::string_view value);
  void on_data(std::string_view bytes);
  // nghttp2's data source callback. Copies queued frames into `into`, or defers the stream if there are none.
  [[nodiscard]] ssize_t provide_data(std::span<char> into);
  void end(const WireEndReason& end);

  EventLoop& loop_;
  std::unique_ptr<Socket> socket_;  // Null once closed.
  const std::span<char> scratch_;
  KeepaliveMonitor keepalive_;
  Owner* owner_;  // Null once the owner must receive no more callbacks.
  std::unique_ptr<nghttp2_session, SessionDeleter> session_;
  std::int32_t stream_ = 0;
  OutputQueue frames_;
  std::size_t queued_bytes_ = 0;  // The total size of `frames_`.
  std::string http2_output_;      // Output of nghttp2. The first `written_bytes_` have been written.
  std::size_t written_bytes_ = 0;
  std::string in_;
  std::string status_;  // The grpc-status trailer, once received.
  std::string message_;
  bool is_flush_scheduled_ = false;
  bool is_blocked_ = false;
  bool is_deferred_ = false;
  bool was_full_ = false;
  bool is_stream_closed_ = false;     // True once the HTTP/2 stream has closed.
  bool has_oversized_frame_ = false;  // Makes on_readable() end the connection.
};

void OutboundGrpcWire::start(const std::string& host) {
  nghttp2_session_callbacks* callbacks = nullptr;
  nghttp2_session_callbacks_new(&callbacks);
  nghttp2_session_callbacks_set_on_header_callback(
      callbacks, [](nghttp2_session*, const nghttp2_frame*, const std::uint8_t* name, std::size_t name_size,
                    const std::uint8_t* value, std::size_t value_size, std::uint8_t, void* user) {
        static_cast<OutboundGrpcWire*>(user)->on_header({reinterpret_cast<const char*>(name), name_size},
                                                        {reinterpret_cast<const char*>(value), value_size});
        return 0;
      });
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
      callbacks, [](nghttp2_session*, std::uint8_t, std::int32_t, const std::uint8_t* bytes, std::size_t size,
                    void* user) {
        static_cast<OutboundGrpcWire*>(user)->on_data({reinterpret_cast<const char*>(bytes), size});
        return 0;
      });
  nghttp2_session_callbacks_set_on_stream_close_callback(
      callbacks, [](nghttp2_session*, std::int32_t, std::uint32_t, void* user) {
        static_cast<OutboundGrpcWire*>(user)->is_stream_closed_ = true;
        return 0;
      });
  nghttp2_session* session = nullptr;
  nghttp2_session_client_new(&session, callbacks, this);
  session_.reset(session);
  nghttp2_session_callbacks_del(callbacks);
  const std::array<nghttp2_settings_entry, 2> settings = {
      {{NGHTTP2_SETTINGS_ENABLE_PUSH, 0}, {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, kGrpcWireWindowBytes}}};
  nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
  nghttp2_session_set_local_window_size(session, NGHTTP2_FLAG_NONE, 0, kGrpcWireWindowBytes);
  const std::array<nghttp2_nv, 6> fields = {
      {http2_field(":method", "POST"), http2_field(":scheme", "http"), http2_field(":authority", host),
       http2_field(":path", kPeerStreamPath), http2_field("content-type", "application/grpc"),
       http2_field("te", "trailers")}};
  nghttp2_data_provider provider{};
  provider.source.ptr = this;
  provider.read_callback = [](nghttp2_session*, std::int32_t, std::uint8_t* to, std::size_t capacity,
                              std::uint32_t*, nghttp2_data_source* source, void*) {
    return static_cast<OutboundGrpcWire*>(source->ptr)->provide_data({reinterpret_cast<char*>(to), capacity});
  };
  stream_ = nghttp2_submit_request(session, nullptr, fields.data(), fields.size(), &provider, nullptr);
  schedule_flush();
  on_keepalive_tick();
  wait_readable();
}

void OutboundGrpcWire::send(std::string frame) {
  frame = envelope(0, frame);
  queued_bytes_ += frame.size();
  frames_.add(std::move(frame));
  if (session_ && std::exchange(is_deferred_, false)) {
    nghttp2_session_resume_data(session_.get(), stream_);
  }
  schedule_flush();
}

void OutboundGrpcWire::close() {
  owner_ = nullptr;
  if (socket_) {
    socket_->close();
    socket_.reset();
  }
}

ssize_t OutboundGrpcWire::provide_data(std::span<char> into) {
  const std::size_t size_bytes = frames_.move_to(into);
  queued_bytes_ -= size_bytes;
  if (size_bytes == 0) {
    is_deferred_ = true;
    return NGHTTP2_ERR_DEFERRED;
  }
  return static_cast<ssize_t>(size_bytes);
}

void OutboundGrpcWire::schedule_flush() {
  if (!std::exchange(is_flush_scheduled_, true)) {
    loop_.defer([self = shared_from_this()] {
      self->is_flush_scheduled_ = false;
      self->flush();
    });
  }
}

void OutboundGrpcWire::flush() {
  was_full_ = was_full_ || is_full();
  while (socket_ && !is_blocked_) {
    if (written_bytes_ == http2_output_.size()) {
      http2_output_.clear();
      written_bytes_ = 0;
      const std::uint8_t* bytes = nullptr;
      const ssize_t size = nghttp2_session_mem_send(session_.get(), &bytes);
      if (size <= 0) {
        break;
      }
      http2_output_.assign(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size));
    }
    const std::array<std::string_view, 1> rest = {std::string_view(http2_output_).substr(written_bytes_)};
    const auto written = socket_->write(rest);
    if (written.has_ended) {
      end({});
      return;
    }
    written_bytes_ += written.bytes;
    if (written.bytes == 0) {
      is_blocked_ = true;
      socket_->when_writable([self = shared_from_this()] {
        self->is_blocked_ = false;
        self->flush();
      });
    }
  }
  if (was_full_ && !is_full()) {
    was_full_ = false;
    // Post the notification, so that a long backlog cannot keep the loop from serving other sockets.
    // FrameWire::flush() explains how a direct call would cause that.
    loop_.post([self = shared_from_this()] {
      if (self->owner_ != nullptr) {
        self->owner_->on_writable();
      }
    });
  }
}

void OutboundGrpcWire::wait_readable() {
  if (socket_) {
    socket_->when_readable([self = shared_from_this()] { self->on_readable(); });
  }
}

void OutboundGrpcWire::on_readable() {
  if (!socket_) {
    return;
  }
  const auto got = socket_->read(scratch_);
  if (got.has_ended) {
    end({});
    return;
  }
  if (got.bytes > 0) {
    keepalive_.on_input();
    const auto consumed = nghttp2_session_mem_recv(
        session_.get(), reinterpret_cast<const std::uint8_t*>(scratch_.data()), got.bytes);
    if (consumed < 0 || is_stream_closed_ || has_oversized_frame_) {
      const bool is_refused = status_ == kFailedPrecondition;
      end({.refusal = is_refused ? percent_decoded(message_) : std::string(),
           .is_client_port = status_ == kUnimplemented});
      return;
    }
    schedule_flush();
  }
  wait_readable();
}

void OutboundGrpcWire::on_header(std::string_view name, std::string_view value) {
  if (name == "grpc-status") {
    status_ = value;
  } else if (name == "grpc-message") {
    message_ = value;
  }
}

void OutboundGrpcWire::on_data(std::string_view bytes) {
  in_.append(bytes);
  while (in_.size() >= kEnvelopeHeaderBytes && owner_ != nullptr) {
    const std::size_t size_bytes = envelope_message_bytes(in_);
    has_oversized_frame_ = size_bytes > node::kMaxFrame_bytes;
    if (has_oversized_frame_ || in_.size() < kEnvelopeHeaderBytes + size_bytes) {
      return;
    }
    const std::string frame = in_.substr(kEnvelopeHeaderBytes, size_bytes);
    in_.erase(0, kEnvelopeHeaderBytes + frame.size());
    owner_->on_frame(frame);
  }
}

void OutboundGrpcWire::on_keepalive_tick() {
  if (!socket_) {
    return;
  }
  const auto verdict = keepalive_.tick();
  if (verdict == KeepaliveMonitor::Verdict::timed_out) {
    end({.timed_out = true});
    return;
  }
  if (verdict == KeepaliveMonitor::Verdict::send_ping) {
    nghttp2_submit_ping(session_.get(), NGHTTP2_FLAG_NONE, nullptr);
    schedule_flush();
  }
  loop_.post_after(keepalive_.interval(), [weak = weak_from_this()] {
    if (const auto self = weak.lock()) {
      self->on_keepalive_tick();
    }
  });
}

void OutboundGrpcWire::end(const WireEndReason& end) {
  auto* const owner = std::exchange(owner_, nullptr);
  close();
  if (owner != nullptr) {
    owner->on_end(end);
  }
}

}  // namespace

std::shared_ptr<PeerWire> open_grpc_wire(EventLoop& loop, std::unique_ptr<Socket> socket,
                                         std::span<char> scratch, KeepaliveOptions keepalive,
                                         const std::string& host, PeerWire::Owner& owner) {
  const auto wire = std::make_shared<OutboundGrpcWire>(loop, std::move(socket), scratch, keepalive, owner);
  wire->start(host);
  return wire;
}

}  // namespace parley::gateway
