#include "cli/context/web_app_probe.h"

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <memory>
#include <string>

#include "base/net/tcp_connect.h"
#include "base/os/file_descriptor.h"
#include "http_client/exchange.h"

namespace parley::cli {
namespace {

using std::chrono::steady_clock;

constexpr std::size_t kMaxResponse_bytes = 16'384;

enum class ProbeState : std::uint8_t { pending, failed, running, ready };

// One non-blocking GET /readyz request. A *candidate* is a URL that may serve the web app. Its host can have
// several IP addresses, and each Probe connects to one of them.
class Probe {
 public:
  Probe(std::size_t candidate_index, const base::WebAddress& candidate, const addrinfo& address)
      : candidate_index_(candidate_index),
        is_tls_(candidate.scheme == base::WebScheme::https),
        socket_(::socket(address.ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)),
        exchange_(socket_.fd(), nullptr,
                  {.path = candidate.path + "readyz",
                   .host = base::to_string(candidate.host_port),
                   .headers = {{"Connection", "close"}}}) {
    if (::connect(socket_.fd(), address.ai_addr, address.ai_addrlen) != 0 && errno != EINPROGRESS) {
      state_ = ProbeState::failed;
    }
  }

  [[nodiscard]] std::size_t candidate_index() const { return candidate_index_; }
  [[nodiscard]] ProbeState state() const { return state_; }
  [[nodiscard]] pollfd poll_entry() const {
    return {.fd = state_ == ProbeState::pending ? socket_.fd() : -1,
            .events = static_cast<short>(exchange_.wants_to_write() ? POLLOUT : POLLIN),
            .revents = 0};
  }
  // Gives up if the connection is not established yet, as happens when a firewall drops the packets.
  void fail_if_not_connected() {
    state_ = state_ == ProbeState::pending && !is_connected_ ? ProbeState::failed : state_;
  }
  // Takes the next step of the request. Call when poll() reports an event for the socket.
  void advance() {
    is_connected_ = true;
    if (is_tls_) {
      state_ = base::is_connected(socket_.fd()) ? ProbeState::running : ProbeState::failed;
      return;
    }
    exchange_.advance();
    body_ += exchange_.take_body();
    if (exchange_.has_ended() || body_.size() > kMaxResponse_bytes) {
      state_ = classify_response();
    }
  }

 private:
  // Recognizes a Parley node by the start of the response body, which other servers are unlikely to send.
  [[nodiscard]] ProbeState classify_response() const {
    if (exchange_.status() != 200U && exchange_.status() != 503U) {
      return ProbeState::failed;
    }
    if (body_.starts_with(R"({"ready":true,)")) {
      return ProbeState::ready;
    }
    return body_.starts_with(R"({"ready":false,)") ? ProbeState::running : ProbeState::failed;
  }

  const std::size_t candidate_index_;
  const bool is_tls_;
  const base::FileDescriptor socket_;
  http_client::Exchange exchange_;
  bool is_connected_ = false;
  std::string body_;
  ProbeState state_ = ProbeState::pending;
};

// Starts a probe for every IP address of every candidate, in the order of the candidates. All addresses are
// probed because a node might not listen on the first one. For example, `localhost` often resolves to ::1
// first, while the node listens only on 127.0.0.1.
std::vector<std::unique_ptr<Probe>> start_probes(const std::vector<base::WebAddress>& candidates) {
  std::vector<std::unique_ptr<Probe>> probes;
  for (std::size_t index = 0; index < candidates.size(); ++index) {
    const base::Address& server = candidates[index].host_port;
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    if (::getaddrinfo(server.host.c_str(), std::to_string(server.port).c_str(), &hints, &found) != 0) {
      continue;
    }
    for (const addrinfo* address = found; address != nullptr; address = address->ai_next) {
      probes.push_back(std::make_unique<Probe>(index, candidates[index], *address));
    }
    ::freeaddrinfo(found);
  }
  return probes;
}

// True if waiting longer cannot change the result: either all probes have finished, or one is ready and all
// probes before it have finished.
bool is_decided(const std::vector<std::unique_ptr<Probe>>& probes) {
  for (const auto& probe : probes) {
    if (probe->state() == ProbeState::ready) {
      return true;
    }
    if (probe->state() == ProbeState::pending) {
      return false;
    }
  }
  return true;
}

}  // namespace

std::optional<std::size_t> find_web_app(const std::vector<base::WebAddress>& candidates,
                                        std::chrono::milliseconds timeout,
                                        std::chrono::milliseconds connect_timeout) {
  const auto deadline = steady_clock::now() + timeout;
  const auto probes = start_probes(candidates);
  const auto connect_deadline = std::min(deadline, steady_clock::now() + connect_timeout);
  while (!is_decided(probes) && steady_clock::now() < deadline) {
    std::vector<pollfd> fds;
    for (const auto& probe : probes) {
      fds.push_back(probe->poll_entry());
    }
    const auto now = steady_clock::now();
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(
        (now < connect_deadline ? connect_deadline : deadline) - now);
    ::poll(fds.data(), fds.size(), std::max(0, static_cast<int>(left.count())));
    for (std::size_t i = 0; i < fds.size(); ++i) {
      if (fds[i].revents != 0) {
        probes[i]->advance();
      }
    }
    if (steady_clock::now() >= connect_deadline) {
      for (const auto& probe : probes) {
        probe->fail_if_not_connected();
      }
    }
  }
  for (const ProbeState wanted : {ProbeState::ready, ProbeState::running}) {
    const auto found =
        std::ranges::find_if(probes, [wanted](const auto& probe) { return probe->state() == wanted; });
    if (found != probes.end()) {
      return (*found)->candidate_index();
    }
  }
  return std::nullopt;
}

}  // namespace parley::cli
