#include "base/net/blocking_socket.h"

#include <poll.h>

#include <algorithm>

#include "base/net/host_resolver.h"
#include "base/net/tcp_connect.h"

namespace parley::base {

std::expected<FileDescriptor, std::string> connect_to_host(const Address& address,
                                                           std::chrono::steady_clock::time_point deadline,
                                                           std::chrono::milliseconds timeout_per_address) {
  const auto hosts = HostResolver().resolve(address.host, deadline);
  if (!hosts) {
    return std::unexpected("the host name cannot be resolved");
  }
  for (const std::string& host : *hosts) {
    FileDescriptor socket(start_connect(host, address.port));
    const auto until = std::min(deadline, std::chrono::steady_clock::now() + timeout_per_address);
    if (socket.fd() >= 0 && wait_for_socket(socket, POLLOUT, until) && is_connected(socket.fd())) {
      return socket;
    }
  }
  return std::unexpected("cannot connect");
}

bool wait_for_socket(const FileDescriptor& socket, short events,
                     std::chrono::steady_clock::time_point deadline) {
  for (auto now = std::chrono::steady_clock::now(); now < deadline; now = std::chrono::steady_clock::now()) {
    pollfd waiting{.fd = socket.fd(), .events = events, .revents = 0};
    if (::poll(&waiting, 1,
               static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(deadline - now).count())) > 0) {
      return true;
    }
  }
  return false;
}

}  // namespace parley::base
