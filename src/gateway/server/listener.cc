#include "gateway/server/listener.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <spdlog/spdlog.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cerrno>
#include <list>
#include <map>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "gateway/http/request_errors.h"
#include "gateway/net/listening_sockets.h"
#include "gateway/peer_wire/frame_wire.h"
#include "gateway/rpc/connect_protocol.h"
#include "gateway/server/http1_connection.h"
#include "gateway/server/http2_connection.h"
#include "gateway/server/https_redirect_on_tls_port.h"
#include "gateway/server/join_token_handler.h"
#include "gateway/server/join_token_redeemer.h"
#include "gateway/server/tls_acceptor.h"

namespace parley::gateway {
namespace {

namespace asio = boost::asio;
using asio::posix::stream_descriptor;
using Clock = std::chrono::steady_clock;

// The Listener checks the timeouts of connections periodically, in tick(). kTimerTick is the time between two
// ticks. kTimerTickSlice is the time that one tick may spend handling timeouts.
constexpr auto kTimerTick = std::chrono::milliseconds(100);
constexpr auto kTimerTickSlice = std::chrono::milliseconds(2);
// Checking thousands of connections would block the thread for many milliseconds. A tick therefore checks
// only a share of them, and a timeout can be noticed about kTicksToCheckAll ticks late.
constexpr std::size_t kMinChecksPerTick = 500;
constexpr std::size_t kTicksToCheckAll = 10;
// How long the listener stops accepting connections after accept() has run out of resources.
constexpr auto kAcceptPause = std::chrono::milliseconds(200);
// The minimum time between two warnings about connections that could not be accepted.
constexpr auto kAcceptWarningInterval = std::chrono::seconds(60);
constexpr int kMaxAcceptsPerWakeup = 64;
constexpr std::size_t kScratchBytes = 64UL * 1024;
// The file descriptors that client connections may not use, so that they remain for the log, the state and
// peers. If RLIMIT_NOFILE is less than twice this number, half of RLIMIT_NOFILE is reserved instead.
constexpr std::size_t kReservedDescriptors = 512;
// An RLIMIT_NOFILE below this value causes a warning.
constexpr std::size_t kLowDescriptorLimit = 4'096;

// Makes the kernel drop a connection about a minute after the other end stops responding, whether or not data
// is waiting to be sent. Also disables Nagle's algorithm.
void configure_tcp_keepalive(int socket) {
  const auto set = [socket](int level, int name, int value) {
    (void)setsockopt(socket, level, name, &value, sizeof value);
  };
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, 30);
  set(IPPROTO_TCP, TCP_KEEPINTVL, 10);
  set(IPPROTO_TCP, TCP_KEEPCNT, 3);
  set(IPPROTO_TCP, TCP_USER_TIMEOUT, 60'000);
  set(IPPROTO_TCP, TCP_NODELAY, 1);
}

// Lowers `wanted` to the number of connections that RLIMIT_NOFILE allows, and warns if that limit is low.
std::size_t effective_connection_limit(std::size_t wanted) {
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0 || files.rlim_cur == RLIM_INFINITY) {
    return wanted;
  }
  const std::size_t allowed = files.rlim_cur;
  const std::size_t available =
      allowed > 2 * kReservedDescriptors ? allowed - kReservedDescriptors : allowed / 2;
  if (allowed < kLowDescriptorLimit && available < wanted) {
    spdlog::warn(
        "the limit of {} open files (RLIMIT_NOFILE) allows at most {} connections; raise it with "
        "ulimit -n or LimitNOFILE=",
        allowed, std::min(available, wanted));
  }
  return std::min(available, wanted);
}

}  // namespace

struct Listener::State {
  struct Port {
    stream_descriptor listening;
    bool is_operator = false;
    bool is_waiting = false;
  };

  State(EventLoop& the_loop, RequestHandler& handler, Options options);

  void wait_for_connections(Port& port);
  void accept_pending(Port& port);
  void add_connection(int socket, bool is_operator);
  void serve_http(AcceptedSocket accepted, RequestHandler& handler);
  void reject_http(AcceptedSocket accepted, unsigned status, const base::Error& error);
  void on_tls_established(AcceptedSocket accepted);
  void on_plaintext(AcceptedSocket accepted, std::string_view first_bytes);
  void log_plaintext_client(const std::string& host) const;
  void on_accept_error(int error);
  [[nodiscard]] bool take_due_warning();
  void remove_connection(std::uint64_t id);
  void switch_protocol(AcceptedSocket accepted, ConnectionProtocol protocol, std::string_view first_bytes);
  void reject_peer(std::unique_ptr<Socket> socket, const std::string& reply);
  [[nodiscard]] bool handle_timeouts(Clock::time_point now);
  void tick();

  EventLoop& loop;
  std::function<void(std::unique_ptr<Socket>, std::string_view first_bytes)> on_peer;
  std::list<Port> ports;
  asio::steady_timer timer;
  std::vector<char> scratch = std::vector<char>(kScratchBytes);
  ConnectionContext context;
  const TlsPolicy tls_policy;
  std::shared_ptr<TlsAcceptor> tls_acceptor;             // Null if TLS is not configured.
  std::optional<HttpsRedirect> redirect;                 // Set only for client ports with TLS.
  std::optional<JoinTokenRedeemer> join_token_redeemer;  // Set only for the peer port with TLS.
  // The response budgets that set_response_budget() has replaced. They are kept alive here, because open
  // streams may still refer to them.
  std::vector<std::shared_ptr<service::ResponseBudget>> old_budgets;
  std::map<std::uint64_t, std::shared_ptr<ClientConnection>> connections;
  std::uint64_t next_id = 1;
  std::uint64_t next_id_to_check = 0;  // The next tick continues the check for timeouts at this id.
  // The check for timeouts visits the connections in id order, and one such pass can take several ticks. This
  // is the value that `next_id` had when the current pass began. Once the pass has reached this id, a new
  // pass begins with the oldest connection. Without a fixed end, a steady flow of new connections could
  // prolong one pass forever, and the old connections would never be checked again.
  std::uint64_t end_id_of_pass = 0;
  std::size_t connection_limit = 0;
  // The number of rejected peers whose sockets are still open so that they can read the reason. The counter
  // is shared with timers that may outlive the Listener.
  std::shared_ptr<std::size_t> lingering_peers = std::make_shared<std::size_t>(0);
  bool is_closed = false;
  Clock::time_point accept_again_at = Clock::time_point::max();
  Clock::time_point next_warning_at;
  std::function<void()> on_drained;  // Called when the last connection has closed.
};

Listener::State::State(EventLoop& the_loop, RequestHandler& handler, Options options)
    : loop(the_loop),
      on_peer(std::move(options.on_peer)),
      timer(the_loop.context()),
      context{.limits = options.limits,
              .loop = the_loop,
              .handler = handler,
              .scratch = scratch,
              .remove_connection = [this](std::uint64_t id) { remove_connection(id); },
              .switch_protocol =
                  [this](AcceptedSocket accepted, ConnectionProtocol protocol, std::string_view first_bytes) {
                    switch_protocol(std::move(accepted), protocol, first_bytes);
                  },
              .response_budget = std::move(options.response_budget)},
      tls_policy(std::move(options.tls_policy)),
      connection_limit(effective_connection_limit(options.limits.max_connections)) {
  if (tls_policy.certificate_manager) {
    tls_acceptor = std::make_shared<TlsAcceptor>(
        context,
        TlsAcceptor::Callbacks{
            .get_tls_context =
                [this] {
                  return on_peer ? tls_policy.certificate_manager->for_peers()
                                 : tls_policy.certificate_manager->for_clients();
                },
            .on_established = [this](AcceptedSocket accepted) { on_tls_established(std::move(accepted)); },
            .on_plaintext =
                [this](AcceptedSocket accepted, std::string_view first_bytes) {
                  on_plaintext(std::move(accepted), first_bytes);
                }});
  }
  if (tls_policy.certificate_manager && on_peer) {
    join_token_redeemer.emplace(loop, tls_policy.certificate_manager);
  } else if (tls_policy.certificate_manager) {
    redirect.emplace(tls_policy.certificate_manager,
                     [this](const std::string& host) { log_plaintext_client(host); });
  }
}

void Listener::State::wait_for_connections(Port& port) {
  port.is_waiting = true;
  port.listening.async_wait(stream_descriptor::wait_read,
                            [this, &port](const boost::system::error_code& error) {
                              if (!error) {
                                accept_pending(port);
                              }
                            });
}

void Listener::State::accept_pending(Port& port) {
  port.is_waiting = false;
  for (int i = 0; i < kMaxAcceptsPerWakeup; ++i) {
    const int socket =
        ::accept4(port.listening.native_handle(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (socket >= 0) {
      add_connection(socket, port.is_operator);
      continue;
    }
    if (errno == EAGAIN || errno == EWOULDBLOCK) {
      break;
    }
    on_accept_error(errno);
    if (accept_again_at != Clock::time_point::max()) {
      return;
    }
  }
  wait_for_connections(port);
}

void Listener::State::add_connection(int socket, bool is_operator) {
  AcceptedSocket accepted{
      .id = next_id, .socket = std::make_unique<Socket>(loop, socket), .is_operator = is_operator};
  // An operator is exempt from the connection limit.
  const std::size_t open_connections = is_operator ? 0 : connections.size();
  if (open_connections >= connection_limit && take_due_warning()) {
    spdlog::warn("rejecting new connections, because the limit of {} open connections has been reached",
                 connection_limit);
  }
  if (open_connections >= connection_limit + context.limits.max_refused_connections) {
    // Close the socket without an error response. Sending one keeps a descriptor open for a while, and too
    // many rejected connections are open already.
    return;
  }
  configure_tcp_keepalive(socket);
  const auto id = next_id++;
  if (tls_acceptor && !is_operator) {
    // A connection over the limit is closed without an error response, because sending a response would cost
    // a TLS handshake.
    if (open_connections < connection_limit) {
      connections.emplace(id, tls_acceptor->add_connection(std::move(accepted)));
    }
  } else if (open_connections < connection_limit) {
    serve_http(std::move(accepted), context.handler);
  } else {
    reject_http(std::move(accepted), 503, too_many_connections());
  }
}

void Listener::State::serve_http(AcceptedSocket accepted, RequestHandler& handler) {
  const auto id = accepted.id;
  const auto connection = std::make_shared<Http1Connection>(context, handler, std::move(accepted));
  connections.insert_or_assign(id, connection);
  connection->start();
}

void Listener::State::reject_http(AcceptedSocket accepted, unsigned status, const base::Error& error) {
  const auto id = accepted.id;
  const auto connection = std::make_shared<Http1Connection>(context, context.handler, std::move(accepted));
  connections.insert_or_assign(id, connection);
  Response response = error_response(error);
  response.status = status;
  connection->start_with_error(std::move(response));
}

// Passes a connection to its next handler once the TLS handshake is complete. On the peer port, a connection
// with a client certificate is a peer. A connection without one may only redeem a join token.
void Listener::State::on_tls_established(AcceptedSocket accepted) {
  const auto id = accepted.id;
  if (accepted.socket->tls()->protocol() == tls::kAcmeProtocol) {
    // The ACME server connected only to validate a TLS-ALPN-01 challenge. The handshake has answered the
    // challenge, so close the connection.
    (void)accepted.socket->shutdown_send();
    remove_connection(id);
  } else if (!on_peer) {
    serve_http(std::move(accepted), context.handler);
  } else if (accepted.socket->tls()->peer_certificate()) {
    switch_protocol(std::move(accepted), ConnectionProtocol::peer, {});
  } else {
    connections.insert_or_assign(
        id, start_join_token_handler(context, *tls_acceptor, *join_token_redeemer, std::move(accepted)));
  }
}

void Listener::State::on_plaintext(AcceptedSocket accepted, std::string_view first_bytes) {
  if (tls_policy.allows_plaintext) {
    serve_http(std::move(accepted), context.handler);
    return;
  }
  if (redirect && HttpsRedirect::may_redirect(first_bytes)) {
    serve_http(std::move(accepted), *redirect);
    return;
  }
  log_plaintext_client(accepted.socket->remote_host());
  if (first_bytes.starts_with(kPeerPreface)) {
    remove_connection(accepted.id);
    reject_peer(std::move(accepted.socket), tls_required_reply());
  } else {
    reject_http(std::move(accepted), 400, tls_only());
  }
}

void Listener::State::log_plaintext_client(const std::string& host) const {
  tls_acceptor->log_rejection(host, "it does not use TLS");
}

// Handles a failure of accept(). An interrupted call or an aborted connection is ignored. After other errors,
// such as running out of descriptors, the listener stops accepting connections for a short time. Without that
// pause, the pending connections would keep the listening socket readable, and the loop would spin.
void Listener::State::on_accept_error(int error) {
  if (error == ECONNABORTED || error == EINTR || error == EPROTO) {
    return;
  }
  accept_again_at = Clock::now() + kAcceptPause;
  if (take_due_warning()) {
    spdlog::warn("temporarily unable to accept connections: {}", std::generic_category().message(error));
  }
}

// Returns true at most once per kAcceptWarningInterval. The caller must then log its warning.
bool Listener::State::take_due_warning() {
  if (Clock::now() < next_warning_at) {
    return false;
  }
  next_warning_at = Clock::now() + kAcceptWarningInterval;
  return true;
}

void Listener::State::remove_connection(std::uint64_t id) {
  connections.erase(id);
  if (connections.empty() && on_drained) {
    std::exchange(on_drained, nullptr)();
  }
}

void Listener::State::switch_protocol(AcceptedSocket accepted, ConnectionProtocol protocol,
                                      std::string_view first_bytes) {
  const auto id = accepted.id;
  if (protocol == ConnectionProtocol::http2) {
    const auto connection = std::make_shared<Http2Connection>(context, std::move(accepted));
    connections.insert_or_assign(id, connection);
    connection->start(first_bytes);
  } else {
    remove_connection(id);
    if (on_peer) {
      on_peer(std::move(accepted.socket), first_bytes);
    } else {
      reject_peer(std::move(accepted.socket), client_port_reply());
    }
  }
}

// Sends `reply` to a rejected peer, and keeps the socket open for a while so that the peer can read the
// reply.
void Listener::State::reject_peer(std::unique_ptr<Socket> socket, const std::string& reply) {
  if (*lingering_peers >= context.limits.max_refused_connections) {
    return;
  }
  const std::array<std::string_view, 1> pieces = {reply};
  if (socket->write(pieces).has_ended || !socket->shutdown_send()) {
    return;
  }
  *lingering_peers += 1;
  loop.post_after(context.limits.linger, [count = lingering_peers, socket = std::move(socket)]() mutable {
    socket.reset();
    *count -= 1;
  });
}

// Checks the next group of connections, or all of them during a shutdown, and handles their timeouts. Returns
// false if it had to stop after kTimerTickSlice, which happens if thousands of connections time out together.
bool Listener::State::handle_timeouts(Clock::time_point now) {
  auto next = connections.lower_bound(next_id_to_check);
  if (next == connections.end() || next->first >= end_id_of_pass || context.is_draining) {
    next = connections.begin();
    end_id_of_pass = next_id;
  }
  const std::size_t ticks = context.is_draining ? 1 : kTicksToCheckAll;
  const std::size_t share = std::max(kMinChecksPerTick, connections.size() / ticks + 1);
  std::vector<std::pair<std::uint64_t, std::shared_ptr<ClientConnection>>> due;
  for (std::size_t checked = 0; checked < share && next != connections.end(); ++checked, ++next) {
    if (next->second->is_timer_due(now)) {
      due.emplace_back(*next);
    }
  }
  next_id_to_check = next == connections.end() ? next_id : next->first;
  const auto until = Clock::now() + kTimerTickSlice;
  for (const auto& [id, connection] : due) {
    if (Clock::now() >= until) {
      next_id_to_check = id;
      return false;
    }
    connection->on_timer(now);
  }
  return true;
}

void Listener::State::tick() {
  if (is_closed) {
    return;
  }
  const auto now = Clock::now();
  const bool has_handled_all = handle_timeouts(now);
  if (now >= accept_again_at) {
    accept_again_at = Clock::time_point::max();
    for (auto& port : ports) {
      if (!port.is_waiting && port.listening.is_open()) {
        wait_for_connections(port);
      }
    }
  }
  timer.expires_after(has_handled_all ? kTimerTick : kTimerTickSlice);
  timer.async_wait([this](const boost::system::error_code& error) {
    if (!error) {
      tick();
    }
  });
}

Listener::Listener(EventLoop& loop, RequestHandler& handler, Options options)
    : state_(std::make_unique<State>(loop, handler, std::move(options))) {}

Listener::~Listener() = default;

std::expected<std::uint16_t, std::string> Listener::listen(const base::Address& address) {
  auto listening = open_listening_sockets(state_->loop.context(), address);
  if (!listening) {
    return std::unexpected(std::move(listening).error());
  }
  for (auto& descriptor : listening->descriptors) {
    state_->ports.push_back({.listening = std::move(descriptor)});
  }
  return listening->port;
}

void Listener::start() {
  for (auto& port : state_->ports) {
    state_->wait_for_connections(port);
  }
  state_->tick();
}

void Listener::open_admin(int listening) {
  state_->wait_for_connections(state_->ports.emplace_back(
      State::Port{.listening = stream_descriptor(state_->loop.context(), listening), .is_operator = true}));
}

void Listener::close_admin() {
  boost::system::error_code ignored;
  for (auto& port : state_->ports) {
    if (port.is_operator) {
      port.listening.close(ignored);
    }
  }
}

void Listener::set_response_budget(std::shared_ptr<service::ResponseBudget> response_budget) {
  state_->old_budgets.push_back(std::exchange(state_->context.response_budget, std::move(response_budget)));
}

GatewayStats Listener::counts() const {
  const ConnectionContext& context = state_->context;
  const auto& certificate_manager = state_->tls_policy.certificate_manager;
  return {.connections = state_->connections.size(),
          .streams = context.open_streams,
          .accepted = state_->next_id - 1,
          .bytes_read = context.bytes_read,
          .bytes_written = context.bytes_written,
          .responses_by_status = context.responses_by_status,
          .is_tls_only = state_->tls_policy.requires_tls(),
          .certificate_expires_unix_s =
              certificate_manager
                  ? std::optional(certificate_manager->for_clients().certificate_info().expires_unix_s)
                  : std::nullopt,
          .is_certificate_refused = certificate_manager && certificate_manager->are_files_refused(),
          .certificate_problem =
              std::string(certificate_manager ? tls::name_of(certificate_manager->problem().kind) : "")};
}

void Listener::drain(std::function<void()> on_drained) {
  boost::system::error_code ignored;
  for (auto& port : state_->ports) {
    port.listening.close(ignored);
  }
  state_->context.is_draining = true;
  // A copy, because a closing connection removes itself from the map.
  const auto draining = state_->connections;
  for (const auto& [id, connection] : draining) {
    connection->drain();
  }
  if (state_->connections.empty()) {
    on_drained();
  } else {
    state_->on_drained = std::move(on_drained);
  }
}

void Listener::close_all() {
  state_->on_drained = nullptr;
  state_->is_closed = true;
  const auto closing = state_->connections;
  for (const auto& [id, connection] : closing) {
    connection->close();
  }
  state_->timer.cancel();
}

}  // namespace parley::gateway
