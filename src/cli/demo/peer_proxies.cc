#include "cli/demo/peer_proxies.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstring>
#include <utility>

#include "cli/demo/socket_owner.h"

namespace parley::demo {
namespace {

constexpr std::size_t kBuffer_bytes = 65'536;
// While two nodes are cut off from each other, a new connection between them waits at the proxy. This is how
// often the proxy checks whether the dialling node has closed that connection.
constexpr int kPollInterval_ms = 100;

std::size_t index(int node) { return static_cast<std::size_t>(node - 1); }

sockaddr_in loopback(std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return address;
}

// Returns a socket that listens on a free loopback port, and stores its address in `bound_address`.
std::expected<int, std::string> open_listener(base::Address& bound_address) {
  const int listener = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  sockaddr_in address = loopback(0);
  socklen_t size = sizeof(address);
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  if (listener < 0 || ::bind(listener, generic, size) != 0 || ::listen(listener, 64) != 0 ||
      ::getsockname(listener, generic, &size) != 0) {
    std::string reason = std::strerror(errno);
    ::close(listener);
    return std::unexpected("cannot open a port for the peer proxy: " + reason);
  }
  bound_address = {"127.0.0.1", ntohs(address.sin_port)};
  return listener;
}

void disable_nagle(int socket) {
  const int yes = 1;
  ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes));
}

bool would_block() { return errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR || errno == ENOTCONN; }

}  // namespace

std::expected<std::unique_ptr<PeerProxies>, std::string> PeerProxies::open(std::vector<NodeAddresses> nodes) {
  std::unique_ptr<PeerProxies> proxies(new PeerProxies(std::move(nodes)));
  for (NodeAddresses& node : proxies->nodes_) {
    const auto listener = open_listener(node.advertised_peer);
    if (!listener) {
      return std::unexpected(listener.error());
    }
    proxies->listeners_.push_back(*listener);
  }
  proxies->wake_fd_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  proxies->thread_ = std::jthread([self = proxies.get()](const std::stop_token& stop) { self->run(stop); });
  return proxies;
}

PeerProxies::~PeerProxies() {
  thread_.request_stop();
  ::eventfd_write(wake_fd_, 1);
  if (thread_.joinable()) {
    thread_.join();
  }
  for (const Link& link : links_) {
    close(link);
  }
  for (const int listener : listeners_) {
    ::close(listener);
  }
  ::close(wake_fd_);
}

const NodeAddresses& PeerProxies::addresses(int node) const { return nodes_.at(index(node)); }

std::vector<std::string> PeerProxies::extra_flags(int node) const {
  return {"--advertise-peer", base::to_string(addresses(node).advertised_peer)};
}

void PeerProxies::on_node_started(int node, pid_t process) {
  const std::scoped_lock lock(mutex_);
  std::erase_if(processes_, [node](const auto& entry) { return entry.second == node; });
  processes_[process] = node;
}

void PeerProxies::cut(int node) {
  const std::scoped_lock lock(mutex_);
  cut_off_.insert(node);
  ::eventfd_write(wake_fd_, 1);
}

void PeerProxies::heal(int node) {
  const std::scoped_lock lock(mutex_);
  cut_off_.erase(node);
  ::eventfd_write(wake_fd_, 1);
}

bool PeerProxies::is_cut(const Link& link) const {
  const std::scoped_lock lock(mutex_);
  return cut_off_.contains(link.dialer) || cut_off_.contains(link.target);
}

void PeerProxies::accept(int target_node) {
  const int accepted =
      ::accept4(listeners_[index(target_node)], nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
  if (accepted < 0) {
    return;
  }
  std::map<pid_t, int> processes;
  {
    const std::scoped_lock lock(mutex_);
    processes = processes_;
  }
  std::vector<pid_t> candidates;
  for (const auto& [process, node] : processes) {
    candidates.push_back(process);
  }
  const auto owner = owner_of_other_end(accepted, candidates);
  if (!owner) {  // The connection is already closed, or does not come from one of the demo's nodes.
    ::close(accepted);
    return;
  }
  disable_nagle(accepted);
  links_.push_back({.dialer = processes[*owner], .target = target_node, .sockets = {accepted, -1}});
}

bool PeerProxies::connect(Link& link) const {
  link.sockets[1] = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  const sockaddr_in target = loopback(addresses(link.target).peer.port);
  disable_nagle(link.sockets[1]);
  return ::connect(link.sockets[1], reinterpret_cast<const sockaddr*>(&target), sizeof(target)) == 0 ||
         errno == EINPROGRESS;
}

bool PeerProxies::pump(Link& link, const std::array<short, 2>& ready) const {
  for (std::size_t from = 0; from < 2; ++from) {
    const std::size_t to = 1 - from;
    Buffer& buffer = link.buffers[from];
    if (buffer.is_empty() && (ready[from] & (POLLIN | POLLHUP | POLLERR)) != 0) {
      buffer.bytes.resize(kBuffer_bytes);
      buffer.sent_bytes = 0;
      const ssize_t received = ::recv(link.sockets[from], buffer.bytes.data(), buffer.bytes.size(), 0);
      buffer.bytes.resize(received > 0 ? static_cast<std::size_t>(received) : 0);
      if (received == 0 || (received < 0 && !would_block())) {
        return false;
      }
    }
    if (!buffer.is_empty()) {
      const ssize_t sent = ::send(link.sockets[to], buffer.bytes.data() + buffer.sent_bytes,
                                  buffer.bytes.size() - buffer.sent_bytes, MSG_NOSIGNAL);
      if (sent < 0 && !would_block()) {
        return false;
      }
      buffer.sent_bytes += sent > 0 ? static_cast<std::size_t>(sent) : 0;
    }
  }
  return true;
}

// True if the connection was opened while its two nodes were cut off from each other, so that it never
// reached its target, and the dialling node has closed it since.
bool PeerProxies::is_abandoned(const Link& link) {
  pollfd file{.fd = link.sockets[0], .events = POLLRDHUP, .revents = 0};
  return link.sockets[1] < 0 && ::poll(&file, 1, 0) == 1;
}

void PeerProxies::close(const Link& link) {
  for (const int end : link.sockets) {
    if (end >= 0) {
      ::close(end);
    }
  }
}

void PeerProxies::run(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    std::vector<pollfd> fds = {{.fd = wake_fd_, .events = POLLIN, .revents = 0}};
    for (const int listener : listeners_) {
      fds.push_back({.fd = listener, .events = POLLIN, .revents = 0});
    }
    const std::size_t first_link = fds.size();
    for (auto link = links_.begin(); link != links_.end();) {
      const bool cut = is_cut(*link);
      const bool has_ended = cut ? is_abandoned(*link) : link->sockets[1] < 0 && !connect(*link);
      if (has_ended) {
        close(*link);
        link = links_.erase(link);
        continue;
      }
      for (std::size_t end = 0; end < 2; ++end) {
        const int reads = link->buffers[end].is_empty() ? POLLIN : 0;
        const int writes = link->buffers[1 - end].is_empty() ? 0 : POLLOUT;
        // Do not poll a socket that needs no event. poll() reports POLLHUP even if no event was requested, so
        // such a socket would make this loop spin after a hang-up.
        const bool waits = !cut && (reads | writes) != 0;
        fds.push_back({.fd = waits ? link->sockets[end] : -1,
                       .events = static_cast<short>(reads | writes),
                       .revents = 0});
      }
      ++link;
    }
    ::poll(fds.data(), fds.size(), kPollInterval_ms);
    std::uint64_t ignored = 0;
    ::eventfd_read(wake_fd_, &ignored);
    std::size_t at = first_link;
    for (auto link = links_.begin(); link != links_.end(); at += 2) {
      // Check again whether the two nodes are cut off from each other, because that may have happened during
      // poll(). Any data that is ready then stays in the socket.
      if (is_cut(*link) || pump(*link, {fds[at].revents, fds[at + 1].revents})) {
        ++link;
      } else {
        close(*link);
        link = links_.erase(link);
      }
    }
    for (std::size_t node = 1; node <= nodes_.size(); ++node) {
      if (fds[node].revents != 0) {
        accept(static_cast<int>(node));
      }
    }
  }
}

}  // namespace parley::demo
