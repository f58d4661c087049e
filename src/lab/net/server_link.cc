#include "lab/net/server_link.h"

#include <fmt/format.h>

#include <chrono>
#include <tuple>
#include <utility>

#include "lab/net/wire_format.h"

namespace parley::lab {
namespace {

constexpr Duration kFirstLookupWait{1000};

}  // namespace

ServerLink::ServerLink(boost::asio::io_context& io, const TcpSettings& settings, ServerId server,
                       base::Address address)
    : io_(io), settings_(settings), server_(server), address_(std::move(address)), greeting_timeout_(io) {
  std::ignore = resolver_.resolve(address_.host, std::chrono::steady_clock::now() + kFirstLookupWait);
}

void ServerLink::call(Message request, ReplyHandler on_reply) {
  const std::uint64_t call = ++last_call_;
  PendingCall pending{std::move(on_reply), boost::asio::steady_timer(io_, settings_.call_timeout)};
  // Finishing the call destroys the timer, which cancels this wait.
  pending_.emplace(call, std::move(pending))
      .first->second.timeout.async_wait([this, call](boost::system::error_code error) {
        if (!error) {
          finish_call(call, std::nullopt);
        }
      });
  transmit({.call = call, .text = format_wire_message({.call = call, .message = std::move(request)})});
}

void ServerLink::send(Message message) {
  transmit({.text = format_wire_message({.message = std::move(message)})});
}

void ServerLink::transmit(OutgoingLine line) {
  if (!connection_) {
    connect();
  }
  if (is_greeted_) {
    write(line);
  } else {
    unsent_.push_back(std::move(line));
  }
}

void ServerLink::write(const OutgoingLine& line) {
  if (line.call) {
    const auto pending = pending_.find(*line.call);
    // If a call timed out before the greeting arrived, it has already failed as not_delivered, so its request
    // must not be sent now.
    if (pending == pending_.end()) {
      return;
    }
    pending->second.failure = CallFailure::outcome_unknown;
  }
  connection_->send(line.text);
}

void ServerLink::connect() {
  LineConnection::Handlers handlers{
      .on_line = [this](LineConnection&,
                        std::string_view line) { return is_greeted_ ? on_reply(line) : on_greeting(line); },
      .on_closed = [this](const std::optional<std::string>& problem) { on_closed(problem); }};
  connection_ = std::make_shared<LineConnection>(LineConnection::Socket(io_), std::move(handlers));

  const auto hosts = resolver_.resolve(address_.host);
  if (!hosts && hosts.error() == base::HostResolver::ResolveError::no_such_host) {
    report("the host name is unknown");
  }
  connection_->connect(hosts.value_or(base::HostResolver::Addresses{}), address_.port);

  // Disconnect if no greeting arrives in time, as happens with a frozen or unreachable server. The pending
  // calls then fail by their own timeouts.
  greeting_timeout_.expires_after(settings_.call_timeout);
  greeting_timeout_.async_wait([this, attempt = std::weak_ptr(connection_)](boost::system::error_code error) {
    if (!error && !is_greeted_ && connection_ && connection_ == attempt.lock()) {
      disconnect();
    }
  });
}

void ServerLink::disconnect() {
  std::exchange(connection_, nullptr)->abandon();
  is_greeted_ = false;
  unsent_.clear();
}

LineConnection::LineResult ServerLink::on_greeting(std::string_view line) {
  const auto greeting = parse_greeting(line, settings_.protocol);
  if (!greeting) {
    return std::unexpected(greeting.error());
  }
  if (greeting->server != server_) {
    return std::unexpected(fmt::format("that is the address of server {}; correct the ids in --servers",
                                       greeting->server.value()));
  }
  is_greeted_ = true;
  last_problem_.clear();
  for (const OutgoingLine& unsent : std::exchange(unsent_, {})) {
    write(unsent);
  }
  return {};
}

LineConnection::LineResult ServerLink::on_reply(std::string_view line) {
  auto reply = parse_wire_message(line);
  if (!reply) {
    return std::unexpected(reply.error());
  }
  if (!reply->call) {
    return std::unexpected("the reply has no call number");
  }
  finish_call(*reply->call, std::move(reply->message));
  return {};
}

void ServerLink::on_closed(const std::optional<std::string>& problem) {
  if (problem) {
    report(is_greeted_ ? "its reply is malformed: " + *problem : *problem);
  }
  disconnect();
  // Fail all pending calls. The map is emptied first, because the handlers may make new calls, which use a
  // new connection.
  for (auto& [call, pending] : std::exchange(pending_, {})) {
    pending.on_reply(std::unexpected(pending.failure));
  }
}

void ServerLink::finish_call(std::uint64_t call, std::optional<Message> reply) {
  // A reply that arrives after its timeout finds no pending call.
  if (const auto finished = pending_.extract(call)) {
    const PendingCall& pending = finished.mapped();
    pending.on_reply(reply ? CallResult(std::move(*reply)) : std::unexpected(pending.failure));
  }
}

void ServerLink::report(std::string_view problem) {
  if (std::exchange(last_problem_, problem) != problem) {
    settings_.on_problem(
        fmt::format("cannot use server {} at {}: {}", server_.value(), base::to_string(address_), problem));
  }
}

}  // namespace parley::lab
