#include "cli/launcher/free_ports.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <unistd.h>

#include <string>

#include "base/os/file_descriptor.h"

namespace parley::launcher {

bool is_port_free(std::uint16_t port, PortCheck check) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(check.on_all_interfaces ? INADDR_ANY : INADDR_LOOPBACK);
  const base::FileDescriptor socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int reuse = check.ignores_time_wait ? 1 : 0;
  ::setsockopt(socket.fd(), SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof(reuse));
  return ::bind(socket.fd(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0;
}

std::optional<unsigned> reserve_port_block(const PortRange& range) {
  for (unsigned attempt = 0; attempt < range.blocks; ++attempt) {
    const unsigned block = (static_cast<unsigned>(::getpid()) + attempt) % range.blocks;
    const std::string path = fmt::format("/tmp/parley-{}-ports-{}.lock", range.name, block);
    const int file = ::open(path.c_str(), O_CREAT | O_RDWR | O_CLOEXEC, 0600);
    if (file >= 0 && ::flock(file, LOCK_EX | LOCK_NB) == 0) {
      return range.first_port + block * range.ports_per_block;  // The file stays open, to keep the lock.
    }
    ::close(file);
  }
  return std::nullopt;
}

}  // namespace parley::launcher
