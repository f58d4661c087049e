#include "lab/net/request_listener.h"

#include <fmt/format.h>

#include <exception>
#include <memory>
#include <utility>

#include "base/net/listen_address.h"

namespace parley::lab {
namespace {

// Leaves file descriptors for the database and for outgoing connections, under the usual limit of 1,024.
constexpr std::size_t kMaxAcceptedConnections = 500;
constexpr Duration kAcceptRetryDelay{100};

}  // namespace

RequestListener::RequestListener(boost::asio::io_context& io, Handlers handlers)
    : handlers_(std::move(handlers)), acceptor_(io), retry_timer_(io) {}

std::expected<void, std::string> RequestListener::listen(const base::Address& address) {
  try {
    const boost::asio::ip::tcp::endpoint endpoint(boost::asio::ip::make_address(address.host), address.port);
    acceptor_ = boost::asio::ip::tcp::acceptor(acceptor_.get_executor(), endpoint);
  } catch (const boost::system::system_error& error) {
    return std::unexpected(fmt::format("cannot listen on {}: {}", base::to_string(address),
                                       base::describe_bind_error(error.code().value())));
  }
  accept_next();
  return {};
}

void RequestListener::accept_next() {
  acceptor_.async_accept(caller_, [this](boost::system::error_code error, LineConnection::Socket socket) {
    if (error) {
      // The usual cause is a lack of file descriptors, so an immediate retry would spin.
      retry_timer_.expires_after(kAcceptRetryDelay);
      retry_timer_.async_wait([this](boost::system::error_code) { accept_next(); });
      return;
    }
    if (connection_count_ < kMaxAcceptedConnections) {
      serve(std::move(socket));
    } else {
      handlers_.log(fmt::format("refused a connection, because {} are open", connection_count_));
    }
    accept_next();
  });
}

void RequestListener::serve(LineConnection::Socket socket) {
  const base::Address caller{.host = caller_.address().to_string(), .port = caller_.port()};
  LineConnection::Handlers handlers{
      .on_line = [this](LineConnection& connection,
                        std::string_view line) { return on_line(connection, line); },
      .on_closed =
          [this, caller](const std::optional<std::string>& problem) {
            --connection_count_;
            if (problem) {
              handlers_.log(
                  fmt::format("closed the connection from {}: {}", base::to_string(caller), *problem));
            }
          }};
  ++connection_count_;
  const auto connection = std::make_shared<LineConnection>(std::move(socket), std::move(handlers));
  connection->start();
  connection->send(format_greeting(handlers_.make_greeting()));
}

LineConnection::LineResult RequestListener::on_line(LineConnection& connection, std::string_view line) const {
  const auto request = parse_wire_message(line);
  if (!request) {
    return std::unexpected(request.error());
  }
  const auto respond = [weak = connection.weak_from_this(), call = request->call](Message reply) {
    if (const auto open = weak.lock(); open && call) {
      open->send(format_wire_message({.call = call, .message = std::move(reply)}));
    }
  };
  try {
    handlers_.on_request(request->message, respond);
  } catch (const std::exception& error) {
    return std::unexpected(error.what());
  }
  return {};
}

}  // namespace parley::lab
