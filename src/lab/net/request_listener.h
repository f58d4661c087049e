// RequestListener accepts connections from clients and other servers, and passes their requests to a handler.
// Only the thread that runs the io_context may use it, and that io_context must not run after the listener
// has been destroyed.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstddef>
#include <expected>
#include <functional>
#include <string>
#include <string_view>

#include "base/net/address.h"
#include "lab/net/line_connection.h"
#include "lab/net/wire_format.h"
#include "lab/protocol/protocol.h"

namespace parley::lab {

class RequestListener {
 public:
  struct Handlers {
    std::function<Greeting()> make_greeting;
    // Handles a request, with the same contract as Replica::handle(). An exception closes the request's
    // connection.
    std::function<void(const Message& request, Responder respond)> on_request;
    std::function<void(std::string_view text)> log;
  };

  RequestListener(boost::asio::io_context& io, Handlers handlers);

  // Starts listening on `address`, whose host must be an IP address. The error is a message for the user.
  [[nodiscard]] std::expected<void, std::string> listen(const base::Address& address);

 private:
  void accept_next();
  void serve(LineConnection::Socket socket);
  LineConnection::LineResult on_line(LineConnection& connection, std::string_view line) const;

  Handlers handlers_;
  boost::asio::ip::tcp::acceptor acceptor_;
  boost::asio::ip::tcp::endpoint caller_;  // The other end of the connection that was accepted last.
  boost::asio::steady_timer retry_timer_;
  std::size_t connection_count_ = 0;
};

}  // namespace parley::lab
