#include "bench/watch_clients/watch_connection.h"

#include <fmt/format.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <string>
#include <utility>

#include "base/ensure.h"
#include "bench/http2_client/http2_client.h"
#include "http_client/exchange.h"

namespace parley::bench {
namespace {

constexpr const char* kWatchPath = "/parley.v1.MessageService/Watch";
constexpr const char* kWatchContentType = "application/connect+proto";

// Starts a non-blocking connect. If it fails, the first read or write on the socket fails too.
base::FileDescriptor start_connect(in_addr source, std::uint16_t port) {
  base::FileDescriptor socket(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  const int on = 1;
  const sockaddr_in from{.sin_family = AF_INET, .sin_addr = source};
  const sockaddr_in to{.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
  // With IP_BIND_ADDRESS_NO_PORT, the kernel chooses the source port in connect() and not in bind(). It then
  // knows the destination, and can give the same port to connections with different destinations.
  base::ensure(::setsockopt(socket.fd(), IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof on) == 0 &&
                   ::setsockopt(socket.fd(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0 &&
                   ::bind(socket.fd(), reinterpret_cast<const sockaddr*>(&from), sizeof from) == 0,
               "cannot open a socket; check the limit on open files");
  [[maybe_unused]] const int result =
      ::connect(socket.fd(), reinterpret_cast<const sockaddr*>(&to), sizeof to);
  return socket;
}

class Http2WatchConnection final : public WatchConnection {
 public:
  Http2WatchConnection(base::FileDescriptor socket, std::unique_ptr<tls::Stream> tls, std::string host)
      : scheme_(tls ? "https" : "http"), host_(std::move(host)), http2_(std::move(socket), std::move(tls)) {}

  void open_watch(Watcher& watcher) override {
    const std::array headers = {request_header(":method", "POST"),
                                request_header(":scheme", scheme_),
                                request_header(":authority", host_),
                                request_header(":path", kWatchPath),
                                request_header("content-type", kWatchContentType),
                                request_header("connect-protocol-version", "1"),
                                request_header("authorization", watcher.authorization())};
    watcher.set_request(watcher.request());
    base::ensure(http2_.start_call(headers, watcher).has_value(), "cannot start a watch");
  }
  [[nodiscard]] bool advance(std::span<char> scratch) override {
    return http2_.receive(scratch) && http2_.send() && http2_.closed_streams() == 0;
  }
  [[nodiscard]] int socket() const override { return http2_.socket(); }
  [[nodiscard]] bool wants_to_write() const override { return http2_.wants_to_write(); }

 private:
  const std::string_view scheme_;
  const std::string host_;
  Http2Client http2_;
};

class Http1WatchConnection final : public WatchConnection {
 public:
  Http1WatchConnection(base::FileDescriptor socket, std::unique_ptr<tls::Stream> tls, std::string host)
      : socket_(std::move(socket)), tls_(std::move(tls)), host_(std::move(host)) {}

  void open_watch(Watcher& watcher) override {
    base::ensure(watcher_ == nullptr, "HTTP/1.1 needs as many connections as there are watches");
    http_client::Request request{
        .method = "POST",
        .path = kWatchPath,
        .host = host_,
        .headers = {{"Content-Type", kWatchContentType}, {"Authorization", watcher.authorization()}}};
    append_envelope(request.body, watcher.request());
    watcher_ = &watcher;
    exchange_ = std::make_unique<http_client::Exchange>(socket(), std::move(tls_), request);
  }
  [[nodiscard]] bool advance(std::span<char> /*scratch*/) override {
    do {
      exchange_->advance();
      watcher_->on_body(exchange_->take_body());
    } while (!exchange_->has_ended() && exchange_->has_buffered_input());
    return !exchange_->has_ended();
  }
  [[nodiscard]] int socket() const override { return socket_.fd(); }
  [[nodiscard]] bool wants_to_write() const override { return exchange_->wants_to_write(); }

 private:
  const base::FileDescriptor socket_;
  std::unique_ptr<tls::Stream> tls_;  // open_watch() moves it to the exchange.
  const std::string host_;
  Watcher* watcher_ = nullptr;
  std::unique_ptr<http_client::Exchange> exchange_;
};

}  // namespace

std::unique_ptr<WatchConnection> connect_for_watches(in_addr source, std::uint16_t port,
                                                     const WatchProtocol& protocol) {
  base::FileDescriptor socket = start_connect(source, port);
  auto tls =
      protocol.tls ? std::make_unique<tls::Stream>(*protocol.tls, socket.fd(), std::string()) : nullptr;
  std::string host = fmt::format("127.0.0.1:{}", port);
  if (protocol.is_http1) {
    return std::make_unique<Http1WatchConnection>(std::move(socket), std::move(tls), std::move(host));
  }
  return std::make_unique<Http2WatchConnection>(std::move(socket), std::move(tls), std::move(host));
}

}  // namespace parley::bench
