#include "bench/watch_clients/watch_connection.h"

#include <fmt/format.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <string_view>

#include "base/net/io_result.h"
#include "gateway/http/http2_field.h"

namespace parley::bench {
namespace {

// Starts a non-blocking connect. Returns false if it has failed already.
bool start_connect(int socket, in_addr source, std::uint16_t port) {
  const int on = 1;
  const sockaddr_in from{.sin_family = AF_INET, .sin_addr = source};
  const sockaddr_in to{.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
  // IP_BIND_ADDRESS_NO_PORT makes connect() choose the source port instead of bind(). The same port can then
  // be reused for each pair of source and destination addresses.
  return ::setsockopt(socket, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof on) == 0 &&
         ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0 &&
         ::bind(socket, reinterpret_cast<const sockaddr*>(&from), sizeof from) == 0 &&
         (::connect(socket, reinterpret_cast<const sockaddr*>(&to), sizeof to) == 0 || errno == EINPROGRESS);
}

int on_response_body(nghttp2_session* session, std::uint8_t /*flags*/, std::int32_t stream_id,
                     const std::uint8_t* bytes, std::size_t size, void* /*user*/) {
  static_cast<Watcher*>(nghttp2_session_get_stream_user_data(session, stream_id))
      ->on_body({reinterpret_cast<const char*>(bytes), size});
  return 0;
}

int on_watch_ended(nghttp2_session* /*session*/, std::int32_t /*stream_id*/, std::uint32_t /*reason*/,
                   void* has_failed) {
  *static_cast<bool*>(has_failed) = true;
  return 0;
}

// Copies the whole body in one call. It is far smaller than a frame and than the initial flow-control window.
ssize_t provide_request_body(nghttp2_session* /*session*/, std::int32_t /*stream_id*/, std::uint8_t* into,
                             std::size_t capacity, std::uint32_t* flags, nghttp2_data_source* source,
                             void* /*user*/) {
  *flags |= NGHTTP2_DATA_FLAG_EOF;
  const std::string body = static_cast<const Watcher*>(source->ptr)->request_body();
  return static_cast<ssize_t>(body.copy(reinterpret_cast<char*>(into), capacity));
}

}  // namespace

WatchConnection::WatchConnection(in_addr source, std::uint16_t port, const std::optional<tls::Context>& tls)
    : port_(port),
      socket_(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)),
      tls_(tls ? std::make_unique<tls::Stream>(*tls, socket_.fd(), std::string()) : nullptr),
      is_handshaking_(tls.has_value()),
      has_failed_(!start_connect(socket_.fd(), source, port)) {
  nghttp2_session_callbacks* callbacks = nullptr;
  nghttp2_session_callbacks_new(&callbacks);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_response_body);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_watch_ended);
  nghttp2_session* session = nullptr;
  nghttp2_session_client_new(&session, callbacks, &has_failed_);
  session_.reset(session);
  nghttp2_session_callbacks_del(callbacks);
  nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, nullptr, 0);
}

void WatchConnection::open_watch(Watcher& watcher) {
  using gateway::http2_field;
  const std::string authority = fmt::format("127.0.0.1:{}", port_);
  const std::array fields = {http2_field(":method", "POST"),
                             http2_field(":scheme", tls_ ? "https" : "http"),
                             http2_field(":authority", authority),
                             http2_field(":path", "/parley.v1.MessageService/Watch"),
                             http2_field("content-type", "application/connect+proto"),
                             http2_field("connect-protocol-version", "1"),
                             http2_field("authorization", watcher.authorization())};
  const nghttp2_data_provider body{.source = {.ptr = &watcher}, .read_callback = provide_request_body};
  nghttp2_submit_request(session_.get(), nullptr, fields.data(), fields.size(), &body, &watcher);
  wants_to_write_ = true;
}

bool WatchConnection::advance(std::span<char> scratch) {
  if (is_handshaking_) {
    const tls::Handshake state = tls_->handshake();
    if (state != tls::Handshake::done) {
      wants_to_write_ = state == tls::Handshake::wants_to_write;
      return state != tls::Handshake::failed;
    }
    is_handshaking_ = false;
  }
  return read_input(scratch) && write_output() && !has_failed_;
}

bool WatchConnection::read_input(std::span<char> scratch) {
  do {
    const base::IoResult got =
        tls_ ? tls_->read(scratch) : base::to_io_result(::recv(socket(), scratch.data(), scratch.size(), 0));
    const auto* const bytes = reinterpret_cast<const std::uint8_t*>(scratch.data());
    if (got.has_ended || nghttp2_session_mem_recv(session_.get(), bytes, got.bytes) < 0) {
      return false;
    }
  } while (tls_ && tls_->has_unread());
  return true;
}

bool WatchConnection::write_output() {
  const std::uint8_t* frame = nullptr;
  ssize_t size = 0;
  while ((size = nghttp2_session_mem_send(session_.get(), &frame)) > 0) {
    output_.append(reinterpret_cast<const char*>(frame), static_cast<std::size_t>(size));
  }
  base::IoResult written;
  if (!output_.empty()) {
    const std::array<std::string_view, 1> pieces = {output_};
    written = tls_ ? tls_->write(pieces)
                   : base::to_io_result(::send(socket(), output_.data(), output_.size(), MSG_NOSIGNAL));
    output_.erase(0, written.bytes);
  }
  wants_to_write_ = !output_.empty();
  return size == 0 && !written.has_ended;
}

}  // namespace parley::bench
