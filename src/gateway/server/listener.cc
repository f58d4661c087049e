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
#include "gateway/server/https_redirect.h"
#include "gateway/server/join_token_handler.h"
#include "gateway/server/tls_acceptor.h"

namespace parley::gateway {
namespace {

namespace asio = boost::asio;
using asio::posix::stream_descriptor;
using Clock = std::chrono::steady_clock;

// How often the timeouts of all connections are checked, and how long one tick may spend handling them.
constexpr auto kTick = std::chrono::milliseconds(100);
constexpr auto kTickSlice = std::chrono::milliseconds(2);
constexpr auto kAcceptPause = std::chrono::milliseconds(200);  // After accept() ran out of resources.
constexpr auto kQuietFor = std::chrono::seconds(60);  // Minimum time between two warnings about accept().
constexpr int kAcceptsAtOnce = 64;
constexpr std::size_t kScratchBytes = 64UL * 1024;
constexpr std::size_t kOtherFiles = 512;  // File descriptors for the log, the state and peers.
// An RLIMIT_NOFILE below this value causes a warning.
constexpr std::size_t kFewFiles = 4'096;

// Makes the kernel drop a connection within a minute after the other end stops responding, whether or not
// data is waiting to be sent. Also disables Nagle's algorithm.
void find_dead_clients(int socket) {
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
std::size_t max_connections(std::size_t wanted) {
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0 || files.rlim_cur == RLIM_INFINITY) {
    return wanted;
  }
  const std::size_t allowed = files.rlim_cur;
  const std::size_t left = allowed > 2 * kOtherFiles ? allowed - kOtherFiles : allowed / 2;
  if (allowed < kFewFiles) {
    spdlog::warn(
        "only {} files may be open (RLIMIT_NOFILE): at most {} connections of clients; raise it with "
        "ulimit -n or LimitNOFILE=",
        allowed, std::min(left, wanted));
  }
  return std::min(left, wanted);
}

}  // namespace

struct Doorway::State {
  struct Port {
    stream_descriptor listening;
    bool is_operator = false;
    bool is_waiting = false;
  };

  State(Loop& the_loop, RequestHandler& handler, Options options);

  void wait_for_clients(Port& port);
  void accept_all(Port& port);
  void admit(int socket, bool is_operator);
  void serve_http(Accepted accepted, RequestHandler& handler);
  void refuse_http(Accepted accepted, unsigned status, const base::Error& why);
  void on_secured(Accepted accepted);
  void on_clear(Accepted accepted, std::string_view first);
  void log_plaintext_client(const std::string& host) const;
  void on_accept_error(int error);
  void on_gone(std::uint64_t id);
  void hand_over(Accepted accepted, Speech speech, std::string_view first);
  void refuse_node(std::unique_ptr<Socket> socket, const std::string& word);
  void tick();

  Loop& loop;
  std::function<void(std::unique_ptr<Socket>, std::string_view first)> on_node;
  std::list<Port> ports;
  asio::steady_timer timer;
  std::vector<char> scratch = std::vector<char>(kScratchBytes);
  ConnectionHome home;
  const Encryption encryption;
  std::shared_ptr<TlsGate> gate;          // Null if TLS is not configured.
  std::optional<HttpsRedirect> redirect;  // Set only for client ports with TLS.
  // Replaced budgets are kept alive here, because open streams may still refer to them.
  std::vector<std::shared_ptr<service::AnswerBudget>> budgets;
  std::map<std::uint64_t, std::shared_ptr<ClientConnection>> connections;
  std::uint64_t next_id = 1;
  std::size_t connection_limit = 0;
  // The number of rejected peers whose sockets are still open so that they can read the reason. The counter
  // is shared with timers that may outlive the Listener.
  std::shared_ptr<std::size_t> refused_nodes = std::make_shared<std::size_t>(0);
  bool is_closed = false;
  Clock::time_point accept_again_at = Clock::time_point::max();
  Clock::time_point complain_at;
  std::function<void()> all_gone;  // Called when the last connection has closed.
};

Doorway::State::State(Loop& the_loop, RequestHandler& handler, Options options)
    : loop(the_loop),
      on_node(std::move(options.on_node)),
      timer(the_loop.context()),
      home{.limits = options.limits,
           .loop = the_loop,
           .handler = handler,
           .scratch = scratch,
           .gone = [this](std::uint64_t id) { on_gone(id); },
           .hand_over = [this](Accepted accepted, Speech speech,
                               std::string_view first) { hand_over(std::move(accepted), speech, first); },
           .answers = std::move(options.answers)},
      encryption(std::move(options.encryption)),
      connection_limit(max_connections(options.limits.max_connections)) {
  if (encryption.keyring) {
    gate = std::make_shared<TlsGate>(
        home, TlsGate::Ways{
                  .context =
                      [this] {
                        return on_node ? encryption.keyring->for_peers() : encryption.keyring->for_clients();
                      },
                  .secured = [this](Accepted accepted) { on_secured(std::move(accepted)); },
                  .in_clear = [this](Accepted accepted,
                                     std::string_view first) { on_clear(std::move(accepted), first); }});
  }
  if (encryption.keyring && !on_node) {
    redirect.emplace(encryption.keyring, [this](const std::string& host) { log_plaintext_client(host); });
  }
}

void Doorway::State::wait_for_clients(Port& port) {
  port.is_waiting = true;
  port.listening.async_wait(stream_descriptor::wait_read,
                            [this, &port](const boost::system::error_code& error) {
                              if (!error) {
                                accept_all(port);
                              }
                            });
}

void Doorway::State::accept_all(Port& port) {
  port.is_waiting = false;
  for (int i = 0; i < kAcceptsAtOnce; ++i) {
    const int socket =
        ::accept4(port.listening.native_handle(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (socket >= 0) {
      admit(socket, port.is_operator);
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
  wait_for_clients(port);
}

void Doorway::State::admit(int socket, bool is_operator) {
  Accepted accepted{
      .id = next_id, .socket = std::make_unique<Socket>(loop, socket), .is_operator = is_operator};
  // An operator is exempt from the connection limit.
  const std::size_t others = is_operator ? 0 : connections.size();
  if (others >= connection_limit + home.limits.max_refused_connections) {
    return;  // Close without a response, because rejected connections that linger use descriptors too.
  }
  find_dead_clients(socket);
  const auto id = next_id++;
  if (gate && !is_operator) {
    if (others < connection_limit) {  // Over the limit, just close. Sending an error would cost a handshake.
      connections.emplace(id, gate->admit(std::move(accepted)));
    }
  } else if (others < connection_limit) {
    serve_http(std::move(accepted), home.handler);
  } else {
    refuse_http(std::move(accepted), 503, too_many_connections());
  }
}

void Doorway::State::serve_http(Accepted accepted, RequestHandler& handler) {
  const auto id = accepted.id;
  const auto connection = std::make_shared<Http1Connection>(home, handler, std::move(accepted));
  connections.insert_or_assign(id, connection);
  connection->start();
}

void Doorway::State::refuse_http(Accepted accepted, unsigned status, const base::Error& why) {
  const auto id = accepted.id;
  const auto connection = std::make_shared<Http1Connection>(home, home.handler, std::move(accepted));
  connections.insert_or_assign(id, connection);
  Response response = error_response(why);
  response.status = status;
  connection->start_refused(std::move(response));
}

// On the peer port, a connection with a client certificate is a peer. A connection without one may only
// redeem a join token.
void Doorway::State::on_secured(Accepted accepted) {
  const auto id = accepted.id;
  if (!on_node) {
    serve_http(std::move(accepted), home.handler);
  } else if (accepted.socket->tls()->other()) {
    hand_over(std::move(accepted), Speech::node, {});
  } else {
    connections.insert_or_assign(id, hear_code(home, *gate, *encryption.keyring, std::move(accepted)));
  }
}

void Doorway::State::on_clear(Accepted accepted, std::string_view first) {
  if (encryption.takes_clear_too) {
    serve_http(std::move(accepted), home.handler);
    return;
  }
  if (redirect && HttpsRedirect::may_redirect(first)) {
    serve_http(std::move(accepted), *redirect);
    return;
  }
  log_plaintext_client(accepted.socket->other_host());
  if (first.starts_with(kNodeGreeting)) {
    on_gone(accepted.id);
    refuse_node(std::move(accepted.socket), only_over_tls());
  } else {
    refuse_http(std::move(accepted), 400, tls_only());
  }
}

void Doorway::State::log_plaintext_client(const std::string& host) const {
  gate->tell_refused(host, "it does not speak TLS");
}

// Errors that affect only one connection, such as a client that has already left, are ignored. If
// descriptors, memory or buffers have run out, accepting pauses briefly. Otherwise the pending connections
// would keep the listening socket readable, and the loop would spin.
void Doorway::State::on_accept_error(int error) {
  if (error == ECONNABORTED || error == EINTR || error == EPROTO) {
    return;
  }
  accept_again_at = Clock::now() + kAcceptPause;
  if (Clock::now() >= complain_at) {
    complain_at = Clock::now() + kQuietFor;
    spdlog::warn("cannot accept connections of clients now: {}", std::generic_category().message(error));
  }
}

void Doorway::State::on_gone(std::uint64_t id) {
  connections.erase(id);
  if (connections.empty() && all_gone) {
    std::exchange(all_gone, nullptr)();
  }
}

void Doorway::State::hand_over(Accepted accepted, Speech speech, std::string_view first) {
  const auto id = accepted.id;
  if (speech == Speech::http2) {
    const auto connection = std::make_shared<Http2Connection>(home, std::move(accepted));
    connections.insert_or_assign(id, connection);
    connection->start(first);
  } else {
    on_gone(id);
    if (on_node) {
      on_node(std::move(accepted.socket), first);
    } else {
      refuse_node(std::move(accepted.socket), not_for_nodes());
    }
  }
}

// Sends `reply` to a rejected peer, and keeps the socket open for a while so that the peer can read the
// reply.
void Doorway::State::refuse_node(std::unique_ptr<Socket> socket, const std::string& word) {
  if (*refused_nodes >= home.limits.max_refused_connections) {
    return;
  }
  const std::array<std::string_view, 1> all = {word};
  if (socket->write(all).has_ended || !socket->end_sending()) {
    return;
  }
  *refused_nodes += 1;
  loop.post_after(home.limits.linger, [count = refused_nodes, socket = std::move(socket)]() mutable {
    socket.reset();
    *count -= 1;
  });
}

void Doorway::State::tick() {
  if (is_closed) {
    return;
  }
  const auto now = Clock::now();
  std::vector<std::shared_ptr<ClientConnection>> due;
  for (const auto& [id, connection] : connections) {
    if (connection->is_due(now)) {
      due.push_back(connection);
    }
  }
  // Thousands of connections can time out together. Those that do not fit into this slice are handled at the
  // next tick, which is then scheduled early.
  auto next = due.begin();
  for (const auto until = Clock::now() + kTickSlice; next != due.end() && Clock::now() < until; ++next) {
    (*next)->on_due(now);
  }
  if (now >= accept_again_at) {
    accept_again_at = Clock::time_point::max();
    for (auto& port : ports) {
      if (!port.is_waiting && port.listening.is_open()) {
        wait_for_clients(port);
      }
    }
  }
  timer.expires_after(next == due.end() ? kTick : kTickSlice);
  timer.async_wait([this](const boost::system::error_code& error) {
    if (!error) {
      tick();
    }
  });
}

Doorway::Doorway(Loop& loop, RequestHandler& handler, Options options)
    : state_(std::make_unique<State>(loop, handler, std::move(options))) {}

Doorway::~Doorway() = default;

std::expected<std::uint16_t, std::string> Doorway::listen(const base::Address& address) {
  auto listening = listen_on(state_->loop.context(), address);
  if (!listening) {
    return std::unexpected(std::move(listening).error());
  }
  for (auto& descriptor : listening->descriptors) {
    state_->ports.push_back({.listening = std::move(descriptor)});
  }
  return listening->port;
}

void Doorway::begin() {
  for (auto& port : state_->ports) {
    state_->wait_for_clients(port);
  }
  state_->tick();
}

void Doorway::open_admin(int listening) {
  state_->wait_for_clients(state_->ports.emplace_back(
      State::Port{.listening = stream_descriptor(state_->loop.context(), listening), .is_operator = true}));
}

void Doorway::close_admin() {
  boost::system::error_code ignored;
  for (auto& port : state_->ports) {
    if (port.is_operator) {
      port.listening.close(ignored);
    }
  }
}

void Doorway::use_budget(std::shared_ptr<service::AnswerBudget> answers) {
  state_->budgets.push_back(std::exchange(state_->home.answers, std::move(answers)));
}

HttpCounts Doorway::counts() const {
  const ConnectionHome& home = state_->home;
  const auto& keyring = state_->encryption.keyring;
  return {.connections = state_->connections.size(),
          .streams = home.streams,
          .accepted = state_->next_id - 1,
          .bytes_read = home.bytes_read,
          .bytes_written = home.bytes_written,
          .answers = home.answers_by_status,
          .is_tls_only = state_->encryption.is_demanded(),
          .certificate_expires_unix_s =
              keyring ? std::optional(keyring->for_clients().own().expires_unix_s) : std::nullopt,
          .is_certificate_refused = keyring && keyring->are_files_refused(),
          .certificate_problem = std::string(keyring ? tls::name_of(keyring->problem().kind) : "")};
}

void Doorway::drain(std::function<void()> all_gone) {
  boost::system::error_code ignored;
  for (auto& port : state_->ports) {
    port.listening.close(ignored);
  }
  state_->home.is_draining = true;
  // A copy, because a closing connection removes itself from the map.
  const auto draining = state_->connections;
  for (const auto& [id, connection] : draining) {
    connection->drain();
  }
  if (state_->connections.empty()) {
    all_gone();
  } else {
    state_->all_gone = std::move(all_gone);
  }
}

void Doorway::close_all() {
  state_->all_gone = nullptr;
  state_->is_closed = true;
  const auto ending = state_->connections;
  for (const auto& [id, connection] : ending) {
    connection->close();
  }
  state_->timer.cancel();
}

}  // namespace parley::gateway
