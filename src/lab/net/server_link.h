// ServerLink carries the calls from this process to one server. It connects when it has something to send,
// and checks the server's greeting before it sends anything. Only the thread that runs the io_context may use
// it, and that io_context must not run after the link has been destroyed.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/net/host_resolver.h"
#include "lab/net/line_connection.h"
#include "lab/net/tcp_settings.h"

namespace parley::lab {

class ServerLink {
 public:
  // Waits briefly for the first lookup of a host name. Later lookups run in the background.
  ServerLink(boost::asio::io_context& io, const TcpSettings& settings, ServerId server,
             base::Address address);

  // These behave like the methods of Environment.
  void call(Message request, ReplyHandler on_reply);
  void send(Message message);

 private:
  struct PendingCall {
    ReplyHandler on_reply;
    boost::asio::steady_timer timeout;
    // The failure to report if no reply arrives. It changes when the request is written to a connection,
    // because the server may then have received it.
    CallFailure failure = CallFailure::not_delivered;
  };

  struct OutgoingLine {
    std::optional<std::uint64_t> call;  // Empty for a message that needs no reply.
    std::string text;
  };

  void transmit(OutgoingLine line);
  void write(const OutgoingLine& line);
  void connect();
  void disconnect();
  LineConnection::LineResult on_greeting(std::string_view line);
  LineConnection::LineResult on_reply(std::string_view line);
  void on_closed(const std::optional<std::string>& problem);
  void finish_call(std::uint64_t call, std::optional<Message> reply);
  void report(std::string_view problem);

  boost::asio::io_context& io_;
  const TcpSettings& settings_;
  ServerId server_;
  base::Address address_;
  base::HostResolver resolver_;

  std::shared_ptr<LineConnection> connection_;  // Null while disconnected.
  bool is_greeted_ = false;
  boost::asio::steady_timer greeting_timeout_;
  std::vector<OutgoingLine> unsent_;  // The lines that wait for the greeting.

  std::uint64_t last_call_ = 0;
  std::map<std::uint64_t, PendingCall> pending_;
  std::string last_problem_;
};

}  // namespace parley::lab
