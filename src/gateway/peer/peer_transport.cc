#include "gateway/peer/peer_transport.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <utility>

#include "base/ensure.h"
#include "gateway/peer/peer_context.h"
#include "gateway/peer/peer_links.h"
#include "gateway/peer/peer_port.h"
#include "node/peer/peer_codec.h"

namespace parley::gateway {
namespace {

constexpr std::size_t kPeerReadBufferBytes = 256UL * 1024;  // The most bytes that one read returns.

// Replaces all bytes except printable ASCII, because a log line may contain text from an untrusted peer.
std::string sanitize_for_log(std::string text) {
  std::ranges::replace_if(text, [](char byte) { return byte < ' ' || byte > '~'; }, '?');
  return text;
}

}  // namespace

// Returns the log line for a Hello that this node has rejected. The line is a warning, unless the peer is
// asking to join. Every join begins with a rejected Hello, which this node forwards to the leader. Such a
// rejection is normal, so its line has the level `info`. If the join then fails, the joining node logs a
// warning itself.
PeerLogLine PeerContext::describe_rejection(const node::Hello& peer, const std::string& address,
                                            const std::string& reason) const {
  const bool is_join = hello.has_cluster_id() && !peer.has_cluster_id() && peer.self.id != hello.self.id;
  return {.text = fmt::format("node {} at {} {}: {}", peer.self.id.value(), address,
                              is_join ? "asked to join" : "was refused", reason),
          .level = is_join ? PeerLogLine::Level::info : PeerLogLine::Level::warning};
}

void PeerContext::log_once(const PeerLogLine& line) {
  constexpr std::size_t kMaxRememberedLines = 1'000;
  constexpr std::size_t kMaxLineBytes = 2'000;
  std::string text = line.text.substr(0, kMaxLineBytes);
  if (logged_lines.contains(text)) {
    return;
  }
  if (logged_lines.size() >= kMaxRememberedLines) {
    logged_lines.clear();  // Bounds memory. Repeating a line is better than dropping a new one.
  }
  logged_lines.insert(text);
  spdlog::log(line.level == PeerLogLine::Level::info ? spdlog::level::info : spdlog::level::warn, "{}",
              sanitize_for_log(std::move(text)));
}

std::string PeerContext::encoded_hello() const {
  const std::array<node::PeerMessage, 1> messages = {hello};
  return node::encode_frame(messages);
}

bool PeerContext::is_retired_ca(const std::string& fingerprint) const {
  return !fingerprint.empty() && !options.tls_policy.certificate_manager->cas().trusts(fingerprint);
}

std::expected<void, std::string> PeerContext::admit(const node::Hello& peer) const {
  // Refuse new nodes during a CA rotation. A node is new if it has no cluster id and is not a member that has
  // lost its data. Check this before calling the handler, which would treat the Hello as a request to join.
  const auto& certificate_manager = options.tls_policy.certificate_manager;
  if (certificate_manager && !peer.has_cluster_id() && !members.contains(peer.self.id) &&
      certificate_manager->refuses_joins(std::time(nullptr))) {
    return std::unexpected(
        "the cluster's CA is being rotated; wait until that has finished, and then fetch the new CA with a "
        "new join token");
  }
  return handler->on_hello(peer);
}

struct PeerTransport::State {
  explicit State(PeerTransportOptions options, std::shared_ptr<EventLoop> loop) {
    context.options = std::move(options);
    context.loop = std::move(loop);
    context.scratch.resize(kPeerReadBufferBytes);
  }

  PeerContext context;
  PeerLinks links{context};
  std::unique_ptr<PeerPort> peer_port;
  std::uint16_t port = 0;
  bool owns_loop = false;
  bool started = false;
  bool stopped = false;
};

std::expected<std::unique_ptr<PeerTransport>, std::string> PeerTransport::listen(
    PeerTransportOptions options, std::shared_ptr<EventLoop> loop) {
  const base::Address address = options.listen;
  const bool owns_loop = loop == nullptr;
  auto state = std::make_unique<State>(std::move(options),
                                       owns_loop ? std::make_shared<EventLoop>() : std::move(loop));
  state->owns_loop = owns_loop;
  state->peer_port = std::make_unique<PeerPort>(state->context);
  const auto port = state->peer_port->listen(address);
  if (!port) {
    return std::unexpected("cannot listen for peers on " + base::to_string(address) + ": " + port.error());
  }
  state->port = *port;
  return std::unique_ptr<PeerTransport>(new PeerTransport(std::move(state)));
}

PeerTransport::PeerTransport(std::unique_ptr<State> state) : state_(std::move(state)) {}

PeerTransport::~PeerTransport() {
  stop();
  if (state_->started) {
    // Wait for tasks that other threads posted while the transport was stopping.
    state_->context.loop->run_and_wait([] {});
  }
}

std::uint16_t PeerTransport::port() const { return state_->port; }

bool PeerTransport::renew_connections() {
  bool is_done = false;
  state_->context.loop->run_and_wait([state = state_.get(), &is_done] {
    state->peer_port->close_connections_of_retired_ca();
    is_done = state->links.renew_connections();
  });
  return is_done;
}

void PeerTransport::start(node::Hello hello, node::PeerHandler& handler) {
  base::ensure(!state_->started, "a transport must be started only once");
  state_->started = true;
  state_->context.hello = std::move(hello);
  state_->context.handler = &handler;
  if (state_->owns_loop) {
    state_->context.loop->start();
  }
  state_->context.loop->post([state = state_.get()] { state->peer_port->start(); });
}

// Closes all peer connections and the peer port. When this returns, the event loop has run every task that
// was posted before this call or while the connections were being closed.
void PeerTransport::stop() {
  if (std::exchange(state_->stopped, true) || !state_->started) {
    return;
  }
  EventLoop& loop = *state_->context.loop;
  loop.run_and_wait([state = state_.get()] {
    state->context.stopping = true;
    state->links.close();
    state->peer_port->close();
  });
  loop.run_and_wait([] {});  // Wait for the tasks that closing the connections has posted.
  if (state_->owns_loop) {
    loop.stop();
  }
}

void PeerTransport::set_hello(node::Hello hello) {
  state_->context.loop->post([state = state_.get(), hello = std::move(hello)]() mutable {
    if (!state->context.stopping) {
      state->context.hello = std::move(hello);
      state->links.send_hello();
      state->peer_port->send_hello();
    }
  });
}

void PeerTransport::set_peers(std::vector<node::PeerAddresses> peers) {
  state_->context.loop->post([state = state_.get(), peers = std::move(peers)]() mutable {
    if (!state->context.stopping) {
      std::erase_if(peers, [&](const auto& peer) { return peer.id == state->context.hello.self.id; });
      state->context.members.clear();
      for (const node::PeerAddresses& peer : peers) {
        if (peer.is_member) {
          state->context.members.insert(peer.id);
        }
      }
      state->links.set_peers(std::move(peers));
    }
  });
}

bool PeerTransport::send(base::NodeId to, node::PeerMessage message) {
  return state_->links.send(to, std::move(message));
}

void PeerTransport::flush() {
  auto woken = state_->links.peers_to_wake();
  if (state_->context.loop->is_loop_thread()) {
    state_->links.send_queued(woken);
  } else if (!woken.empty()) {
    state_->context.loop->post(
        [state = state_.get(), woken = std::move(woken)] { state->links.send_queued(woken); });
  }
}

}  // namespace parley::gateway
