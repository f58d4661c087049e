#include "gateway/net/socket.h"

#include <linux/sockios.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include <algorithm>
#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <utility>

#include "base/net/tcp_connect.h"

namespace parley::gateway {
namespace {

using boost::asio::posix::stream_descriptor;

constexpr std::size_t kMaxBuffers = 16;  // The most pieces that write_plaintext() sends in one call.

}  // namespace

struct Socket::Descriptor {
  stream_descriptor file;
};

Socket::Socket(EventLoop& loop, int descriptor)
    : descriptor_(std::make_shared<Descriptor>(Descriptor{stream_descriptor(loop.context(), descriptor)})) {}

Socket::~Socket() = default;

void Socket::accept_tls(const tls::Context& context) {
  tls_ = std::make_unique<tls::Stream>(context, descriptor_->file.native_handle());
}

void Socket::connect_tls(const tls::Context& context) {
  tls_ = std::make_unique<tls::Stream>(context, descriptor_->file.native_handle(), std::string());
}

base::IoResult Socket::peek(std::span<char> into) {
  return base::to_io_result(::recv(descriptor_->file.native_handle(), into.data(), into.size(), MSG_PEEK));
}

base::IoResult Socket::read(std::span<char> into) {
  if (tls_) {
    return tls_->read(into);
  }
  return base::to_io_result(::recv(descriptor_->file.native_handle(), into.data(), into.size(), 0));
}

base::IoResult Socket::write(std::span<const std::string_view> pieces) {
  const base::IoResult written = tls_ ? tls_->write(pieces) : write_plaintext(pieces);
  written_bytes_ += static_cast<std::int64_t>(written.bytes);
  return written;
}

base::IoResult Socket::write_plaintext(std::span<const std::string_view> pieces) {
  std::array<iovec, kMaxBuffers> buffers{};
  const std::size_t count = std::min(pieces.size(), kMaxBuffers);
  for (std::size_t i = 0; i < count; ++i) {
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): iovec is non-const, but sendmsg() only reads
    buffers.at(i) = {const_cast<char*>(pieces[i].data()), pieces[i].size()};
  }
  msghdr message{};
  message.msg_iov = buffers.data();
  message.msg_iovlen = count;
  return base::to_io_result(::sendmsg(descriptor_->file.native_handle(), &message, MSG_NOSIGNAL));
}

Socket::Delivery Socket::delivery() const {
  int queued_bytes = 0;
  if (::ioctl(descriptor_->file.native_handle(), SIOCOUTQ, &queued_bytes) != 0) {
    return {};
  }
  return {.acknowledged_bytes = written_bytes_ - queued_bytes, .queued_bytes = queued_bytes};
}

void Socket::limit_unsent_bytes(int size_bytes) {
  // This fails on the admin socket, which is not TCP and needs no limit.
  (void)::setsockopt(descriptor_->file.native_handle(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &size_bytes,
                     sizeof size_bytes);
}

void Socket::when_readable(std::function<void()> callback) {
  if (tls_ && tls_->has_unread()) {
    boost::asio::post(descriptor_->file.get_executor(),
                      [weak = std::weak_ptr(descriptor_), callback = std::move(callback)] {
                        if (const auto locked = weak.lock(); locked && locked->file.is_open()) {
                          callback();
                        }
                      });
    return;
  }
  descriptor_->file.async_wait(stream_descriptor::wait_read,
                               [callback = std::move(callback)](const boost::system::error_code& error) {
                                 if (!error) {
                                   callback();
                                 }
                               });
}

void Socket::when_writable(std::function<void()> callback) {
  descriptor_->file.async_wait(stream_descriptor::wait_write,
                               [callback = std::move(callback)](const boost::system::error_code& error) {
                                 if (!error) {
                                   callback();
                                 }
                               });
}

bool Socket::is_connected() const { return base::is_connected(descriptor_->file.native_handle()); }

std::string Socket::remote_host() const {
  sockaddr_storage storage{};
  auto* const address = reinterpret_cast<sockaddr*>(&storage);
  socklen_t size = sizeof storage;
  std::array<char, NI_MAXHOST> host{};
  const bool is_known =
      ::getpeername(descriptor_->file.native_handle(), address, &size) == 0 &&
      ::getnameinfo(address, size, host.data(), host.size(), nullptr, 0, NI_NUMERICHOST) == 0;
  return is_known ? host.data() : "an unknown address";
}

bool Socket::shutdown_send() {
  if (tls_) {
    tls_->shutdown_send();
  }
  return ::shutdown(descriptor_->file.native_handle(), SHUT_WR) == 0;
}

void Socket::close() {
  // Destroy the TLS stream too. It holds a copy of the descriptor number, which another socket may reuse once
  // this one is closed.
  tls_.reset();
  boost::system::error_code ignored;
  descriptor_->file.close(ignored);
}

}  // namespace parley::gateway
