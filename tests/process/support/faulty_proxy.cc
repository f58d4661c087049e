#include "tests/process/support/faulty_proxy.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <sched.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cstddef>
#include <list>
#include <utility>
#include <vector>

#include "base/ensure.h"

namespace parley::testing {
namespace {

sockaddr_in to_sockaddr(const base::Address& from) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(from.port);
  base::ensure(::inet_pton(AF_INET, from.host.c_str(), &address.sin_addr) == 1, "the address is numeric");
  return address;
}

// Moves only the calling thread into the network namespace.
void enter_namespace(const std::string& name) {
  const int file = ::open(("/run/netns/" + name).c_str(), O_RDONLY | O_CLOEXEC);
  base::ensure(file >= 0 && ::setns(file, CLONE_NEWNET) == 0, "a network namespace can be entered");
  ::close(file);
}

const sockaddr* as_generic_sockaddr(const sockaddr_in& address) {
  return reinterpret_cast<const sockaddr*>(&address);
}

// An HTTP/2 client sends fewer bytes than this (preface, settings and acknowledgements) before its first
// request.
constexpr std::size_t kHandshake_bytes = 256;

struct ProxiedConnection {
  int client;
  int node;
  std::size_t from_client_bytes = 0;
};

// Reads once from `from` and, unless `drop` is set, writes the bytes to `to`. Returns false if either socket
// is closed.
bool forward_bytes(int from, int to, bool drop, std::size_t* counted_bytes = nullptr) {
  std::array<char, 65536> buffer{};
  const ssize_t received = ::recv(from, buffer.data(), buffer.size(), 0);
  if (received <= 0) {
    return false;
  }
  if (counted_bytes != nullptr) {
    *counted_bytes += static_cast<std::size_t>(received);
  }
  std::size_t sent = drop ? static_cast<std::size_t>(received) : 0;
  while (sent < static_cast<std::size_t>(received)) {
    const ssize_t n =
        ::send(to, buffer.data() + sent, static_cast<std::size_t>(received) - sent, MSG_NOSIGNAL);
    if (n <= 0) {
      return false;
    }
    sent += static_cast<std::size_t>(n);
  }
  return true;
}

}  // namespace

FaultyProxy::FaultyProxy(ProxyRoute route) : route_(std::move(route)), address_(route_.listen) {
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
  port_.wait(0);
  address_.port = port_;
}

// A socket belongs to the network namespace of the thread that creates it, so this function moves the calling
// thread into the route's namespace, if there is one. It must therefore run on the proxy's own thread.
std::uint16_t FaultyProxy::listen() {
  if (!route_.network_namespace.empty()) {
    enter_namespace(route_.network_namespace);
  }
  listener_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address = to_sockaddr(route_.listen);
  socklen_t size = sizeof(address);
  const bool is_listening = ::bind(listener_, as_generic_sockaddr(address), size) == 0 &&
                            ::listen(listener_, 64) == 0 &&
                            ::getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size) == 0;
  base::ensure(is_listening, "a port is available for the proxy");
  return ntohs(address.sin_port);
}

FaultyProxy::~FaultyProxy() {
  thread_.request_stop();
  thread_.join();
  ::close(listener_);
}

void FaultyProxy::run(const std::stop_token& stop) {
  port_ = listen();
  port_.notify_all();
  std::list<ProxiedConnection> connections;
  while (!stop.stop_requested()) {
    std::vector<pollfd> files = {{.fd = listener_, .events = POLLIN, .revents = 0}};
    for (const ProxiedConnection& connection : connections) {
      files.push_back({.fd = connection.client, .events = POLLIN, .revents = 0});
      files.push_back({.fd = connection.node, .events = POLLIN, .revents = 0});
    }
    ::poll(files.data(), files.size(), 50);
    std::size_t at = 1;
    for (auto connection = connections.begin(); connection != connections.end(); at += 2) {
      bool open = files[at].revents == 0 ||
                  forward_bytes(connection->client, connection->node, false, &connection->from_client_bytes);
      const bool drop = dropping_ || (dropping_data_ && connection->from_client_bytes > kHandshake_bytes);
      open =
          open && (files[at + 1].revents == 0 || forward_bytes(connection->node, connection->client, drop));
      if (!open) {
        ::close(connection->client);
        ::close(connection->node);
      }
      connection = open ? std::next(connection) : connections.erase(connection);
    }
    if (files[0].revents != 0) {
      ProxiedConnection connection{.client = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC),
                                   .node = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
      const sockaddr_in node = to_sockaddr(route_.target);
      if (::connect(connection.node, as_generic_sockaddr(node), sizeof(node)) == 0) {
        connections.push_back(connection);
      } else {
        ::close(connection.client);
        ::close(connection.node);
      }
    }
  }
  for (const ProxiedConnection& connection : connections) {
    ::close(connection.client);
    ::close(connection.node);
  }
}

}  // namespace parley::testing
