#include "peers/grpc_connection.h"

#include <fmt/format.h>

#include <array>
#include <span>
#include <utility>

#include "base/net/address.h"
#include "base/net/host_resolver.h"
#include "base/net/tcp_connect.h"
#include "peers/workload.h"

namespace parley::bench {
namespace {

constexpr std::size_t kInputBuffer_bytes = std::size_t{256} << 10U;

}  // namespace

std::expected<std::string_view, std::string> GrpcCall::response() const {
  if (status != "0") {
    return std::unexpected(fmt::format("{} {}", status.empty() ? "no status:" : status, status_message));
  }
  if (response_body.size() < kEnvelopeHeaderBytes) {
    return std::unexpected("the response has no message");
  }
  return std::string_view(response_body).substr(kEnvelopeHeaderBytes);
}

void GrpcCall::end() {
  is_in_flight = false;
  (*on_ended)(*this);
}

void GrpcCall::on_header(std::string_view name, std::string_view value) {
  if (name == "grpc-status") {
    status = value;
  } else if (name == "grpc-message") {
    status_message = value;
  }
}

void GrpcCall::on_closed(std::uint32_t error) {
  if (status.empty()) {
    status_message = fmt::format("the stream ended with {}", nghttp2_http2_strerror(error));
  }
  end();
}

GrpcConnection::GrpcConnection(std::string server, std::string method, GrpcCall::OnEnded on_call_ended)
    : server_(std::move(server)),
      method_(std::move(method)),
      timeout_(fmt::format("{}S", kCallTimeout.count())),
      on_call_ended_(std::move(on_call_ended)),
      input_(kInputBuffer_bytes) {}

void GrpcConnection::start_call(GrpcCall& call, std::string_view encoded_request) {
  if (std::exchange(call.on_ended, &on_call_ended_) == nullptr) {
    calls_.push_back(&call);
  }
  call.set_request(encoded_request);
  call.response_body.clear();
  call.status.clear();
  call.status_message.clear();
  call.is_in_flight = true;
  if (!http2_) {
    check(connect());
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
  if (http2_) {
    check(http2_->start_call(std::span(headers).first(header_count), call));
  }
}

void GrpcConnection::send() {
  if (http2_) {
    check(http2_->send());
  }
}

void GrpcConnection::receive() {
  if (http2_) {
    check(http2_->receive(input_));
  }
}

pollfd GrpcConnection::poll_request() const {
  if (!http2_) {
    return {.fd = -1};
  }
  return {.fd = http2_->socket(),
          .events = static_cast<short>(http2_->wants_to_write() ? POLLIN | POLLOUT : POLLIN)};
}

Http2Client::Status GrpcConnection::connect() {
  const auto address = base::parse_address(server_);
  const auto hosts = address ? base::HostResolver::system_lookup(address->host) : std::vector<std::string>();
  base::FileDescriptor socket(hosts.empty() ? -1 : base::start_connect(hosts.front(), address->port));
  if (socket.fd() < 0) {
    return std::unexpected("cannot connect to " + server_);
  }
  http2_.emplace(std::move(socket));
  return {};
}

void GrpcConnection::check(const Http2Client::Status& status) {
  if (status) {
    return;
  }
  http2_.reset();
  for (GrpcCall* call : calls_) {
    if (call->is_in_flight) {
      call->status.clear();
      call->status_message = status.error();
      call->end();
    }
  }
}

}  // namespace parley::bench
