#include "lab/net/line_connection.h"

#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <boost/asio/connect.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/write.hpp>
#include <utility>

namespace parley::lab {
namespace {

namespace asio = boost::asio;

constexpr int kDeadPeerTimeout_ms = 3000;
constexpr int kKeepAliveInterval_s = 1;

// Makes the kernel close the connection soon after the other machine becomes unreachable. Otherwise TCP's
// exponential back-off would keep the connection silent for minutes after a partition has healed. Also
// disables Nagle's algorithm. The connection works without these options, so errors are ignored.
void tune_socket(int socket) {
  const auto set = [socket](int level, int name, int value) {
    ::setsockopt(socket, level, name, &value, sizeof value);
  };
  set(IPPROTO_TCP, TCP_NODELAY, 1);
  set(IPPROTO_TCP, TCP_USER_TIMEOUT, kDeadPeerTimeout_ms);
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, kKeepAliveInterval_s);
  set(IPPROTO_TCP, TCP_KEEPINTVL, kKeepAliveInterval_s);
}

}  // namespace

LineConnection::LineConnection(Socket socket, Handlers handlers)
    : socket_(std::move(socket)), handlers_(std::move(handlers)) {}

void LineConnection::start() {
  tune_socket(socket_.native_handle());
  read_line();
}

void LineConnection::connect(const std::vector<std::string>& hosts, std::uint16_t port) {
  std::vector<asio::ip::tcp::endpoint> endpoints;
  for (const std::string& host : hosts) {
    endpoints.emplace_back(asio::ip::make_address(host), port);
  }
  asio::async_connect(socket_, endpoints,
                      [this, self = shared_from_this()](boost::system::error_code error, const auto&) {
                        if (error || is_closed_) {
                          close(std::nullopt);
                        } else {
                          start();
                        }
                      });
}

void LineConnection::send(std::string_view line) {
  if (queued_.size() > kMaxLine_bytes) {
    close(std::nullopt);
  }
  if (is_closed_) {
    return;
  }
  queued_.append(line).push_back('\n');
  if (writing_.empty()) {
    write_queued();
  }
}

void LineConnection::abandon() {
  is_abandoned_ = true;
  close(std::nullopt);
}

void LineConnection::read_line() {
  auto on_read = [this, self = shared_from_this()](boost::system::error_code error, std::size_t size_bytes) {
    if (error == asio::error::not_found) {
      close(fmt::format("a line is longer than {} MiB", kMaxLine_bytes >> 20U));
    } else if (error || is_closed_) {
      close(std::nullopt);
    } else if (auto result = handlers_.on_line(*this, {received_.data(), size_bytes - 1}); !result) {
      close(std::move(result.error()));
    } else {
      received_.erase(0, size_bytes);
      read_line();
    }
  };
  asio::async_read_until(socket_, asio::dynamic_buffer(received_, kMaxLine_bytes), '\n', std::move(on_read));
}

void LineConnection::write_queued() {
  writing_ = std::exchange(queued_, {});
  if (writing_.empty()) {
    return;
  }
  asio::async_write(socket_, asio::buffer(writing_),
                    [this, self = shared_from_this()](boost::system::error_code error, std::size_t) {
                      if (error) {
                        close(std::nullopt);
                      } else {
                        write_queued();
                      }
                    });
}

void LineConnection::close(std::optional<std::string> problem) {
  if (std::exchange(is_closed_, true)) {
    return;
  }
  // The socket is closed whatever the result, so the result is of no use.
  boost::system::error_code ignored;
  ignored = socket_.close(ignored);
  asio::post(socket_.get_executor(), [this, self = shared_from_this(), problem = std::move(problem)] {
    if (!is_abandoned_) {
      handlers_.on_closed(problem);
    }
  });
}

}  // namespace parley::lab
