#include "lab/page/page_server.h"

#include <fmt/format.h>

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/beast/http/write.hpp>
#include <chrono>
#include <csignal>
#include <utility>

#include "lab/page/page_routes.h"
#include "lab/trace/trace_file.h"

namespace parley::lab {
namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using boost::system::error_code;

constexpr std::chrono::seconds kPageConnectionTimeout{30};
constexpr std::chrono::milliseconds kPageAcceptRetryDelay{100};
// A browser does not separate cookies by port, so it also sends the cookies of other programs on this host.
// The limit is large to allow for those cookies.
constexpr std::uint32_t kMaxPageHeaderBytes = 64 * 1024;
constexpr std::string_view kPageSecurityPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

// Serves one request and then closes the connection. New connections are cheap on the loopback interface.
class PageConnection : public std::enable_shared_from_this<PageConnection> {
 public:
  explicit PageConnection(asio::ip::tcp::socket socket) : stream_(std::move(socket)) {}

  void start() {
    parser_.header_limit(kMaxPageHeaderBytes);
    parser_.body_limit(kMaxTraceBytes);
    stream_.expires_after(kPageConnectionTimeout);
    http::async_read(stream_, buffer_, parser_,
                     [self = shared_from_this()](error_code error, std::size_t) { self->on_request(error); });
  }

 private:
  void on_request(error_code error) {
    if (error == http::error::end_of_stream || error == boost::beast::error::timeout) {
      return;
    }
    if (error == http::error::body_limit) {
      respond(page_error(413, fmt::format("A trace may have at most {} KiB.", kMaxTraceBytes / 1024)));
    } else if (error) {
      respond(page_error(400, fmt::format("The HTTP request is malformed: {}.", error.message())));
    } else {
      respond(answer());
    }
  }

  PageResponse answer() {
    const auto& request = parser_.get();
    try {
      return answer_page_request({.method = request.method_string(),
                                  .target = request.target(),
                                  .host = request[http::field::host],
                                  .origin = request[http::field::origin],
                                  .body = request.body()});
    } catch (const std::exception& exception) {
      // A protocol that is under development may throw. Its author should see why.
      return page_error(500, fmt::format("The simulation failed: {}", exception.what()));
    }
  }

  void respond(PageResponse answer) {
    response_.result(answer.status);
    response_.set(http::field::content_type, answer.content_type);
    response_.set(http::field::cache_control, "no-store");
    response_.set("Content-Security-Policy", kPageSecurityPolicy);
    response_.set("X-Content-Type-Options", "nosniff");
    response_.keep_alive(false);
    response_.content_length(answer.body.size());
    if (parser_.get().method() != http::verb::head) {
      response_.body() = std::move(answer.body);
    }
    stream_.expires_after(kPageConnectionTimeout);
    http::async_write(stream_, response_, [self = shared_from_this()](error_code error, std::size_t) {
      if (error) {
        return;
      }
      if (self->stream_.socket().shutdown(asio::socket_base::shutdown_send, error)) {
        return;
      }
      self->discard_input();
    });
  }

  // Reads and discards the rest of the request. Closing a socket with unread input resets the connection, and
  // the browser would then lose the response.
  void discard_input() {
    stream_.async_read_some(asio::buffer(discarded_),
                            [self = shared_from_this()](error_code error, std::size_t) {
                              if (!error) {
                                self->discard_input();
                              }
                            });
  }

  boost::beast::tcp_stream stream_;
  boost::beast::flat_buffer buffer_;
  http::request_parser<http::string_body> parser_;
  http::response<http::string_body> response_;
  std::array<char, 4096> discarded_{};
};

}  // namespace

class PageServer::Listener {
 public:
  // Throws boost::system::system_error if the port is not available.
  explicit Listener(std::uint16_t port) : acceptor_(io_, {asio::ip::address_v4::loopback(), port}) {}

  [[nodiscard]] std::uint16_t port() const { return acceptor_.local_endpoint().port(); }

  void run() {
    signals_.async_wait([this](error_code, int) { io_.stop(); });
    accept();
    io_.run();
  }

 private:
  void accept() {
    acceptor_.async_accept([this](error_code error, asio::ip::tcp::socket socket) {
      // Wait before accepting again, because the process may be out of file descriptors until a connection
      // closes.
      if (error) {
        retry_timer_.expires_after(kPageAcceptRetryDelay);
        retry_timer_.async_wait([this](error_code) { accept(); });
        return;
      }
      std::make_shared<PageConnection>(std::move(socket))->start();
      accept();
    });
  }

  asio::io_context io_;
  asio::ip::tcp::acceptor acceptor_;
  asio::steady_timer retry_timer_{io_};
  asio::signal_set signals_{io_, SIGINT, SIGTERM};
};

std::expected<std::unique_ptr<PageServer>, std::string> PageServer::listen(std::uint16_t port) {
  try {
    return std::unique_ptr<PageServer>(new PageServer(std::make_unique<Listener>(port)));
  } catch (const boost::system::system_error& error) {
    return std::unexpected(fmt::format("cannot listen on 127.0.0.1:{}: {}", port, error.code().message()));
  }
}

PageServer::PageServer(std::unique_ptr<Listener> listener) : listener_(std::move(listener)) {}
PageServer::~PageServer() = default;

std::string PageServer::url() const { return fmt::format("http://127.0.0.1:{}/", listener_->port()); }

void PageServer::run() { listener_->run(); }

}  // namespace parley::lab
