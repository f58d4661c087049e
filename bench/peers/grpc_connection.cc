#include "peers/grpc_connection.h"

#include <fmt/format.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <system_error>
#include <utility>

#include "base/net/address.h"
#include "base/net/host_resolver.h"
#include "base/net/tcp_connect.h"
#include "peers/workload.h"

namespace parley::bench {
namespace {

// A gRPC message starts with a byte of flags, and its length in four big-endian bytes.
constexpr std::size_t kEnvelopeHeader_bytes = 5;
constexpr std::size_t kInputBuffer_bytes = std::size_t{256} << 10U;
// The receive window of the connection and of each stream. It is so large that it never delays a response.
constexpr std::int32_t kReceiveWindow_bytes = 16 << 20;

std::string_view as_text(const std::uint8_t* bytes, std::size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

// The name and the value are not copied, and must stay valid until the header has been sent.
nghttp2_nv request_header(std::string_view name, std::string_view value) {
  const auto as_bytes = [](std::string_view text) {
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): nghttp2 only reads the bytes.
    return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
  };
  return {as_bytes(name), as_bytes(value), name.size(), value.size(),
          NGHTTP2_NV_FLAG_NO_COPY_NAME | NGHTTP2_NV_FLAG_NO_COPY_VALUE};
}

GrpcCall* call_of(nghttp2_session* session, std::int32_t stream) {
  return static_cast<GrpcCall*>(nghttp2_session_get_stream_user_data(session, stream));
}

ssize_t read_request_body(nghttp2_session* /*session*/, std::int32_t /*stream*/, std::uint8_t* buffer,
                          std::size_t capacity, std::uint32_t* flags, nghttp2_data_source* source,
                          void* /*connection*/) {
  GrpcCall& call = *static_cast<GrpcCall*>(source->ptr);
  const std::size_t size = std::min(capacity, call.request_body.size() - call.sent_bytes);
  call.request_body.copy(reinterpret_cast<char*>(buffer), size, call.sent_bytes);
  call.sent_bytes += size;
  if (call.sent_bytes == call.request_body.size()) {
    *flags |= NGHTTP2_DATA_FLAG_EOF;
  }
  return static_cast<ssize_t>(size);
}

int on_response_header(nghttp2_session* session, const nghttp2_frame* frame, const std::uint8_t* name,
                       std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
                       std::uint8_t /*flags*/, void* /*connection*/) {
  if (as_text(name, name_size) == "grpc-status") {
    call_of(session, frame->hd.stream_id)->status = as_text(value, value_size);
  } else if (as_text(name, name_size) == "grpc-message") {
    call_of(session, frame->hd.stream_id)->status_message = as_text(value, value_size);
  }
  return 0;
}

int on_response_data(nghttp2_session* session, std::uint8_t /*flags*/, std::int32_t stream,
                     const std::uint8_t* data, std::size_t size, void* /*connection*/) {
  call_of(session, stream)->response_body += as_text(data, size);
  return 0;
}

}  // namespace

std::expected<std::string_view, std::string> GrpcCall::response() const {
  if (status != "0") {
    return std::unexpected(fmt::format("{} {}", status.empty() ? "no status:" : status, status_message));
  }
  if (response_body.size() < kEnvelopeHeader_bytes) {
    return std::unexpected("the response has no message");
  }
  return std::string_view(response_body).substr(kEnvelopeHeader_bytes);
}

GrpcConnection::GrpcConnection(std::string server, std::string method, OnCallEnded on_call_ended)
    : server_(std::move(server)),
      method_(std::move(method)),
      timeout_(fmt::format("{}S", kCallTimeout.count())),
      on_call_ended_(std::move(on_call_ended)),
      input_(kInputBuffer_bytes) {}

void GrpcConnection::start_call(GrpcCall& call, std::string_view encoded_request) {
  if (call.request_body.empty()) {
    calls_.push_back(&call);
  }
  call.request_body.assign(1, '\0');
  for (const unsigned shift : {24U, 16U, 8U, 0U}) {
    call.request_body += static_cast<char>((encoded_request.size() >> shift) & 0xffU);
  }
  call.request_body += encoded_request;
  call.sent_bytes = 0;
  call.response_body.clear();
  call.status.clear();
  call.status_message.clear();
  call.is_in_flight = true;
  if (!session_ && !connect()) {
    fail("cannot connect to " + server_);
    return;
  }
  const std::array headers{request_header(":method", "POST"),
                           request_header(":scheme", "http"),
                           request_header(":path", method_),
                           request_header(":authority", server_),
                           request_header("content-type", "application/grpc"),
                           request_header("te", "trailers"),
                           request_header("grpc-timeout", timeout_),
                           request_header("authorization", call.authorization)};
  const std::size_t header_count = headers.size() - (call.authorization.empty() ? 1 : 0);
  const nghttp2_data_provider body{.source = {.ptr = &call}, .read_callback = read_request_body};
  const int stream =
      nghttp2_submit_request(session_.get(), nullptr, headers.data(), header_count, &body, &call);
  if (stream < 0) {
    fail(nghttp2_strerror(stream));
  }
}

void GrpcConnection::send() {
  if (!session_) {
    return;
  }
  const std::uint8_t* data = nullptr;
  while (const ssize_t size = nghttp2_session_mem_send(session_.get(), &data)) {
    if (size < 0) {
      fail(nghttp2_strerror(static_cast<int>(size)));
      return;
    }
    output_ += as_text(data, static_cast<std::size_t>(size));
  }
  if (output_.empty()) {
    return;
  }
  if (const ssize_t sent = ::send(socket_.fd(), output_.data(), output_.size(), MSG_NOSIGNAL); sent >= 0) {
    output_.erase(0, static_cast<std::size_t>(sent));
  } else if (errno != EAGAIN) {
    fail(std::generic_category().message(errno));
  }
}

void GrpcConnection::receive() {
  const ssize_t size = ::recv(socket_.fd(), input_.data(), input_.size(), 0);
  if (size > 0) {
    const ssize_t used =
        nghttp2_session_mem_recv(session_.get(), input_.data(), static_cast<std::size_t>(size));
    if (used < 0) {
      fail(nghttp2_strerror(static_cast<int>(used)));
    }
  } else if (size == 0) {
    fail("the server closed the connection");
  } else if (errno != EAGAIN) {
    fail(std::generic_category().message(errno));
  }
}

pollfd GrpcConnection::poll_request() const {
  return {.fd = socket_.fd(), .events = static_cast<short>(output_.empty() ? POLLIN : POLLIN | POLLOUT)};
}

bool GrpcConnection::connect() {
  const auto address = base::parse_address(server_);
  const auto hosts = address ? base::HostResolver::system_lookup(address->host) : std::vector<std::string>();
  if (hosts.empty()) {
    return false;
  }
  socket_ = base::FileDescriptor(base::start_connect(hosts.front(), address->port));
  if (socket_.fd() < 0) {
    return false;
  }
  open_session();
  return true;
}

void GrpcConnection::open_session() {
  nghttp2_session_callbacks* callbacks = nullptr;
  nghttp2_session_callbacks_new(&callbacks);
  nghttp2_session_callbacks_set_on_header_callback(callbacks, on_response_header);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_response_data);
  nghttp2_session_callbacks_set_on_stream_close_callback(
      callbacks, [](nghttp2_session* session, std::int32_t stream, std::uint32_t error, void* connection) {
        GrpcCall& call = *call_of(session, stream);
        if (call.status.empty()) {
          call.status_message = fmt::format("the stream ended with {}", nghttp2_http2_strerror(error));
        }
        static_cast<GrpcConnection*>(connection)->end_call(call);
        return 0;
      });
  nghttp2_session* session = nullptr;
  nghttp2_session_client_new(&session, callbacks, this);
  nghttp2_session_callbacks_del(callbacks);
  session_.reset(session);
  const std::array settings{
      nghttp2_settings_entry{NGHTTP2_SETTINGS_ENABLE_PUSH, 0},
      nghttp2_settings_entry{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, kReceiveWindow_bytes}};
  nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
  nghttp2_session_set_local_window_size(session, NGHTTP2_FLAG_NONE, 0, kReceiveWindow_bytes);
}

void GrpcConnection::end_call(GrpcCall& call) {
  call.is_in_flight = false;
  on_call_ended_(call);
}

void GrpcConnection::fail(const std::string& reason) {
  session_.reset();
  socket_ = base::FileDescriptor(-1);
  output_.clear();
  for (GrpcCall* call : calls_) {
    if (call->is_in_flight) {
      call->status.clear();
      call->status_message = reason;
      end_call(*call);
    }
  }
}

}  // namespace parley::bench
