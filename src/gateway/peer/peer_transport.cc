#include "gateway/peer/peer_transport.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/ensure.h"
#include "gateway/peer/peer_context.h"
#include "gateway/peer/peer_links.h"
#include "gateway/peer/peer_port.h"
#include "node/peer/peer_codec.h"

namespace parley::gateway {
namespace {

constexpr std::size_t kReadBytes = 256UL * 1024;  // The most bytes that one read returns.

// Replaces all bytes except printable ASCII, because a log line may contain text from an untrusted peer.
std::string as_one_line(std::string text) {
  std::ranges::replace_if(text, [](char byte) { return byte < ' ' || byte > '~'; }, '?');
  return text;
}

}  // namespace

// Every join begins with a rejected Hello, which the member forwards to the leader. If the join then fails,
// the joining node logs the warning.
PeerLogLine PeerContext::describe_rejection(const node::Hello& peer, const std::string& address,
                                            const std::string& reason) const {
  const bool is_join = hello.has_state() && !peer.has_state() && peer.self.id != hello.self.id;
  return {.text = fmt::format("node {} at {} {}: {}", peer.self.id.value(), address,
                              is_join ? "asked to join" : "is refused", reason),
          .level = is_join ? PeerLogLine::Level::info : PeerLogLine::Level::warning};
}

void PeerContext::log_once(const PeerLogLine& line) {
  constexpr std::size_t kMaxTold = 1'000;
  constexpr std::size_t kMaxBytes = 2'000;
  std::string what = line.text.substr(0, kMaxBytes);
  if (told.contains(what)) {
    return;
  }
  if (told.size() >= kMaxTold) {
    told.clear();  // Bounds memory. Repeating a line is better than dropping a new one.
  }
  told.insert(what);
  spdlog::log(line.level == PeerLogLine::Level::info ? spdlog::level::info : spdlog::level::warn, "{}",
              as_one_line(std::move(what)));
}

std::string PeerContext::encoded_hello() const {
  const std::array<node::PeerMessage, 1> messages = {hello};
  return node::encode_frame(messages);
}

struct PeerTransport::State {
  explicit State(PeerTransportOptions options, std::shared_ptr<Loop> loop) {
    context.options = std::move(options);
    context.loop = std::move(loop);
    context.scratch.resize(kReadBytes);
  }

  PeerContext context;
  PeerLinks links{context};
  std::unique_ptr<PeerPort> incoming;
  std::uint16_t port = 0;
  bool owns_loop = false;
  bool started = false;
  bool stopped = false;
};

std::expected<std::unique_ptr<PeerTransport>, std::string> PeerTransport::listen(PeerTransportOptions options,
                                                                                 std::shared_ptr<Loop> loop) {
  const base::Address at = options.listen;
  const bool owns_loop = loop == nullptr;
  auto state =
      std::make_unique<State>(std::move(options), owns_loop ? std::make_shared<Loop>() : std::move(loop));
  state->owns_loop = owns_loop;
  state->incoming = std::make_unique<PeerPort>(state->context);
  const auto port = state->incoming->listen(at);
  if (!port) {
    return std::unexpected("cannot listen for peers on " + base::to_string(at) + ": " + port.error());
  }
  state->port = *port;
  return std::unique_ptr<PeerTransport>(new PeerTransport(std::move(state)));
}

PeerTransport::PeerTransport(std::unique_ptr<State> state) : state_(std::move(state)) {}

PeerTransport::~PeerTransport() {
  stop();
  if (state_->started) {
    // Wait for tasks that other threads posted while the transport was stopping.
    state_->context.loop->run([] {});
  }
}

std::uint16_t PeerTransport::port() const { return state_->port; }

void PeerTransport::start(node::Hello hello, node::PeerHandler& handler) {
  base::ensure(!state_->started, "a transport is started once");
  state_->started = true;
  state_->context.hello = std::move(hello);
  state_->context.handler = &handler;
  if (state_->owns_loop) {
    state_->context.loop->start();
  }
  state_->context.loop->post([state = state_.get()] { state->incoming->begin(); });
}

// When this returns, all tasks that were posted earlier have run, and none of the transport's tasks is
// queued.
void PeerTransport::stop() {
  if (std::exchange(state_->stopped, true) || !state_->started) {
    return;
  }
  Loop& loop = *state_->context.loop;
  loop.run([state = state_.get()] {
    state->context.stopping = true;
    state->links.close();
    state->incoming->close();
  });
  loop.run([] {});  // Wait for the tasks that closing the connections has posted.
  if (state_->owns_loop) {
    loop.stop();
  }
}

void PeerTransport::set_hello(node::Hello hello) {
  state_->context.loop->post([state = state_.get(), hello = std::move(hello)]() mutable {
    if (!state->context.stopping) {
      state->context.hello = std::move(hello);
      state->links.send_hello();
      state->incoming->send_hello();
    }
  });
}

void PeerTransport::set_peers(std::vector<node::PeerAddresses> peers) {
  state_->context.loop->post([state = state_.get(), peers = std::move(peers)]() mutable {
    if (!state->context.stopping) {
      std::erase_if(peers, [&](const auto& peer) { return peer.id == state->context.hello.self.id; });
      state->links.set_peers(std::move(peers));
    }
  });
}

bool PeerTransport::send(base::NodeId to, node::PeerMessage message) {
  return state_->links.send(to, std::move(message));
}

void PeerTransport::flush() {
  auto woken = state_->links.to_wake();
  if (state_->context.loop->on_own_thread()) {
    state_->links.pump(woken);
  } else if (!woken.empty()) {
    state_->context.loop->post(
        [state = state_.get(), woken = std::move(woken)] { state->links.pump(woken); });
  }
}

}  // namespace parley::gateway
