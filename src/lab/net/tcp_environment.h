// TcpEnvironment runs a protocol on a real network, with the real clock. Only the thread that runs the
// io_context may use it, and that io_context must not run after the environment has been destroyed.
#pragma once

#include <boost/asio/io_context.hpp>
#include <map>
#include <random>
#include <vector>

#include "lab/net/server_link.h"
#include "lab/net/tcp_settings.h"
#include "lab/protocol/protocol.h"

namespace parley::lab {

class TcpEnvironment final : public Environment {
 public:
  TcpEnvironment(boost::asio::io_context& io, TcpSettings settings);

  void call(ServerId server, Message request, ReplyHandler on_reply) override;
  [[nodiscard]] Duration call_timeout() const override { return settings_.call_timeout; }
  void send(ServerId server, Message message) override;
  void after(Duration delay, std::function<void()> action) override;
  [[nodiscard]] Duration now() const override;
  [[nodiscard]] std::uint64_t random() override { return random_(); }
  void note(std::string_view phrase) override { settings_.on_note(phrase); }
  void learn_address(ServerId server, std::string_view address) override;

  // Both return all known servers, including those whose addresses were learned at run time.
  [[nodiscard]] const ServerList& servers() const { return settings_.servers; }
  [[nodiscard]] std::vector<ServerId> server_ids() const;

 private:
  boost::asio::io_context& io_;
  TcpSettings settings_;
  std::map<ServerId, ServerLink> links_;
  std::mt19937_64 random_;
};

}  // namespace parley::lab
