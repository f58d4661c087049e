#include "bench/http2_client/http2_client.h"

#include <sys/socket.h>

#include <array>
#include <utility>

#include "base/net/io_result.h"

namespace parley::bench {
namespace {

// The receive window of the connection and of each stream. It is so large that it never delays a response.
constexpr std::int32_t kReceiveWindowBytes = 16 << 20;
constexpr const char* kConnectionEnded = "the connection has failed, or the server has closed it";

std::string_view as_text(const std::uint8_t* bytes, std::size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

Http2Client::Status nghttp2_status(ssize_t result) {
  return result < 0 ? std::unexpected(nghttp2_strerror(static_cast<int>(result))) : Http2Client::Status();
}

Http2Call& call_of(nghttp2_session* session, std::int32_t stream) {
  return *static_cast<Http2Call*>(nghttp2_session_get_stream_user_data(session, stream));
}

ssize_t read_request_body(nghttp2_session* /*session*/, std::int32_t /*stream*/, std::uint8_t* buffer,
                          std::size_t capacity, std::uint32_t* flags, nghttp2_data_source* source,
                          void* /*user*/) {
  Http2Call& call = *static_cast<Http2Call*>(source->ptr);
  const std::size_t size = call.read_request({reinterpret_cast<char*>(buffer), capacity});
  if (call.is_request_sent()) {
    *flags |= NGHTTP2_DATA_FLAG_EOF;
  }
  return static_cast<ssize_t>(size);
}

int on_response_header(nghttp2_session* session, const nghttp2_frame* frame, const std::uint8_t* name,
                       std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
                       std::uint8_t /*flags*/, void* /*user*/) {
  call_of(session, frame->hd.stream_id).on_header(as_text(name, name_size), as_text(value, value_size));
  return 0;
}

int on_response_data(nghttp2_session* session, std::uint8_t /*flags*/, std::int32_t stream,
                     const std::uint8_t* data, std::size_t size, void* /*user*/) {
  call_of(session, stream).on_body(as_text(data, size));
  return 0;
}

int on_stream_close(nghttp2_session* session, std::int32_t stream, std::uint32_t error,
                    void* closed_streams) {
  ++*static_cast<std::size_t*>(closed_streams);
  call_of(session, stream).on_closed(error);
  return 0;
}

}  // namespace

void Http2Call::set_request(std::string_view message) {
  request_body_.clear();
  append_envelope(request_body_, message);
  sent_bytes_ = 0;
}

std::size_t Http2Call::read_request(std::span<char> into) {
  const std::size_t size = request_body_.copy(into.data(), into.size(), sent_bytes_);
  sent_bytes_ += size;
  return size;
}

void append_envelope(std::string& to, std::string_view message) {
  to += '\0';
  for (const unsigned shift : {24U, 16U, 8U, 0U}) {
    to += static_cast<char>((message.size() >> shift) & 0xffU);
  }
  to += message;
}

nghttp2_nv request_header(std::string_view name, std::string_view value) {
  const auto as_bytes = [](std::string_view text) {
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): nghttp2 only reads the bytes.
    return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
  };
  return {as_bytes(name), as_bytes(value), name.size(), value.size(),
          NGHTTP2_NV_FLAG_NO_COPY_NAME | NGHTTP2_NV_FLAG_NO_COPY_VALUE};
}

Http2Client::Http2Client(base::FileDescriptor socket, std::unique_ptr<tls::Stream> tls)
    : socket_(std::move(socket)), tls_(std::move(tls)) {
  nghttp2_session_callbacks* callbacks = nullptr;
  nghttp2_session_callbacks_new(&callbacks);
  nghttp2_session_callbacks_set_on_header_callback(callbacks, on_response_header);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_response_data);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_stream_close);
  nghttp2_session* session = nullptr;
  nghttp2_session_client_new(&session, callbacks, &closed_streams_);
  nghttp2_session_callbacks_del(callbacks);
  session_.reset(session);
  const std::array settings{
      nghttp2_settings_entry{NGHTTP2_SETTINGS_ENABLE_PUSH, 0},
      nghttp2_settings_entry{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, kReceiveWindowBytes}};
  nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
  nghttp2_session_set_local_window_size(session, NGHTTP2_FLAG_NONE, 0, kReceiveWindowBytes);
}

Http2Client::Status Http2Client::start_call(std::span<const nghttp2_nv> headers, Http2Call& call) {
  const nghttp2_data_provider body{.source = {.ptr = &call}, .read_callback = read_request_body};
  return nghttp2_status(
      nghttp2_submit_request(session_.get(), nullptr, headers.data(), headers.size(), &body, &call));
}

Http2Client::Status Http2Client::send() {
  if (is_handshaking_) {
    return {};
  }
  const std::uint8_t* frame = nullptr;
  while (const ssize_t size = nghttp2_session_mem_send(session_.get(), &frame)) {
    if (size < 0) {
      return nghttp2_status(size);
    }
    output_ += as_text(frame, static_cast<std::size_t>(size));
  }
  if (!output_.empty()) {
    const std::array<std::string_view, 1> pieces = {output_};
    const base::IoResult written =
        tls_ ? tls_->write(pieces)
             : base::to_io_result(::send(socket(), output_.data(), output_.size(), MSG_NOSIGNAL));
    if (written.has_ended) {
      return std::unexpected(kConnectionEnded);
    }
    output_.erase(0, written.bytes);
  }
  wants_to_write_ = !output_.empty();
  return {};
}

Http2Client::Status Http2Client::receive(std::span<char> scratch) {
  if (is_handshaking_) {
    const tls::Handshake state = tls_->handshake();
    if (state == tls::Handshake::failed) {
      return std::unexpected("the TLS handshake has failed");
    }
    wants_to_write_ = state != tls::Handshake::wants_to_read;
    is_handshaking_ = state != tls::Handshake::done;
    if (is_handshaking_) {
      return {};
    }
  }
  do {
    const base::IoResult got =
        tls_ ? tls_->read(scratch) : base::to_io_result(::recv(socket(), scratch.data(), scratch.size(), 0));
    if (got.has_ended) {
      return std::unexpected(kConnectionEnded);
    }
    const auto* const bytes = reinterpret_cast<const std::uint8_t*>(scratch.data());
    if (const ssize_t used = nghttp2_session_mem_recv(session_.get(), bytes, got.bytes); used < 0) {
      return nghttp2_status(used);
    }
  } while (tls_ && tls_->has_unread());
  return {};
}

}  // namespace parley::bench
