#include "tls/blocking_connection.h"

#include <poll.h>
#include <sys/socket.h>

#include <array>

#include "base/net/blocking_socket.h"

namespace parley::tls {
namespace {

std::unexpected<Failure> unreachable_failure(std::string message) {
  return std::unexpected(Failure{Failure::Kind::disconnected, std::move(message)});
}
std::unexpected<Failure> timeout_failure() { return unreachable_failure("the connection timed out"); }

}  // namespace

std::expected<BlockingConnection, Failure> BlockingConnection::connect(
    const base::Address& address, Time deadline, std::chrono::milliseconds timeout_per_address) {
  auto socket = base::connect_to_host(address, deadline, timeout_per_address);
  if (!socket) {
    return unreachable_failure(socket.error());
  }
  return BlockingConnection(*std::move(socket), deadline);
}

std::expected<void, Failure> BlockingConnection::start_tls(const Context& context, const std::string& host) {
  stream_ = std::make_unique<Stream>(context, socket_.fd(), host);
  for (Handshake state = stream_->handshake(); state != Handshake::done; state = stream_->handshake()) {
    if (state == Handshake::failed) {
      return std::unexpected(*stream_->failure());
    }
    if (!base::wait_for_socket(socket_, state == Handshake::wants_to_read ? POLLIN : POLLOUT, deadline_)) {
      return timeout_failure();
    }
  }
  return {};
}

std::expected<std::string, Failure> BlockingConnection::round_trip(std::string_view request) {
  constexpr std::size_t kMaxResponseBytes = 1024UL * 1024;
  for (base::IoResult sent; !request.empty() && !sent.has_ended; request.remove_prefix(sent.bytes)) {
    if (!base::wait_for_socket(socket_, POLLOUT, deadline_)) {
      return timeout_failure();
    }
    sent = stream_ ? stream_->write(std::span(&request, 1))
                   : base::to_io_result(::send(socket_.fd(), request.data(), request.size(), MSG_NOSIGNAL));
  }
  std::string response;
  std::array<char, 4'096> buffer{};
  for (base::IoResult got; !got.has_ended && response.size() < kMaxResponseBytes;
       response.append(buffer.data(), got.bytes)) {
    const bool has_buffered_input =
        stream_ && stream_->has_unread() && std::chrono::steady_clock::now() < deadline_;
    if (!has_buffered_input && !base::wait_for_socket(socket_, POLLIN, deadline_)) {
      return timeout_failure();
    }
    got = stream_ ? stream_->read(buffer)
                  : base::to_io_result(::recv(socket_.fd(), buffer.data(), buffer.size(), 0));
  }
  return response;
}

}  // namespace parley::tls
