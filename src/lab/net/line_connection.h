// LineConnection sends and receives lines of text on a TCP socket, and never blocks. Only the thread that
// runs the socket's io_context may use the connection. Pending socket operations keep the LineConnection
// object alive until the connection is closed.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <cstddef>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace parley::lab {

// The longest line that a connection accepts. Some protocols send a server's whole chat as one line, so this
// also limits the size of the chat that they can transfer.
inline constexpr std::size_t kMaxLine_bytes = std::size_t{16} << 20U;

class LineConnection : public std::enable_shared_from_this<LineConnection> {
 public:
  using Socket = boost::asio::ip::tcp::socket;
  using LineResult = std::expected<void, std::string>;

  // The connection's callbacks. They run only from the event loop, never during a call such as send(), so
  // callers need not expect re-entrancy.
  struct Handlers {
    // Returning an error closes the connection with that problem.
    std::function<LineResult(LineConnection& connection, std::string_view line)> on_line;
    // `problem` is set only if `on_line` returned an error, or if a received line was too long.
    std::function<void(const std::optional<std::string>& problem)> on_closed;
  };

  LineConnection(Socket socket, Handlers handlers);

  // Starts to receive on a socket that is already connected.
  void start();
  // Connects to the first of the numeric addresses that accepts, and then starts to receive.
  void connect(const std::vector<std::string>& hosts, std::uint16_t port);

  // Queues a line. The socket must be connected. If the other side has stopped reading, so that the queue
  // grows too long, the connection closes.
  void send(std::string_view line);
  // Closes the connection without invoking another handler.
  void abandon();

 private:
  void read_line();
  void write_queued();
  void close(std::optional<std::string> problem);

  Socket socket_;
  Handlers handlers_;
  std::string received_;
  std::string writing_;  // The bytes of the write in progress, if there is one.
  std::string queued_;
  bool is_closed_ = false;
  bool is_abandoned_ = false;
};

}  // namespace parley::lab
