#include "cli/demo/socket_owner.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <system_error>

namespace parley::demo {
namespace {

struct Endpoints {
  sockaddr_in own{};
  sockaddr_in other{};
};

std::optional<Endpoints> endpoints_of(int accepted) {
  Endpoints endpoints;
  socklen_t own_size = sizeof(endpoints.own);
  socklen_t other_size = sizeof(endpoints.other);
  if (::getsockname(accepted, reinterpret_cast<sockaddr*>(&endpoints.own), &own_size) != 0 ||
      ::getpeername(accepted, reinterpret_cast<sockaddr*>(&endpoints.other), &other_size) != 0) {
    return std::nullopt;
  }
  return endpoints;
}

// Looks up the inode of the socket at the other end through netlink (sock_diag). Returns zero if that socket
// is closed but still listed. Returns nullopt if the query fails. A failure does not prove that the socket is
// gone: the kernel returns the same error, ENOENT, for a missing socket and for a missing tcp_diag module.
// After a failure, the caller therefore scans /proc.
std::optional<std::uint32_t> inode_from_netlink(const Endpoints& endpoints) {
  struct {
    nlmsghdr header{};
    inet_diag_req_v2 wanted{};
  } request;
  request.header.nlmsg_len = sizeof(request);
  request.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.header.nlmsg_flags = NLM_F_REQUEST;
  request.wanted.sdiag_family = AF_INET;
  request.wanted.sdiag_protocol = IPPROTO_TCP;
  request.wanted.idiag_states = ~0U;
  request.wanted.id.idiag_sport = endpoints.other.sin_port;
  request.wanted.id.idiag_dport = endpoints.own.sin_port;
  request.wanted.id.idiag_src[0] = endpoints.other.sin_addr.s_addr;
  request.wanted.id.idiag_dst[0] = endpoints.own.sin_addr.s_addr;
  request.wanted.id.idiag_cookie[0] = INET_DIAG_NOCOOKIE;
  request.wanted.id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  struct {
    nlmsghdr header{};
    inet_diag_msg found{};
    std::array<char, 1024> more{};
  } response;
  const int kernel = ::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
  const bool is_sent = kernel >= 0 && ::send(kernel, &request, sizeof(request), 0) == sizeof(request);
  const ssize_t received = is_sent ? ::recv(kernel, &response, sizeof(response), MSG_DONTWAIT) : -1;
  if (kernel >= 0) {
    ::close(kernel);
  }
  if (received >= static_cast<ssize_t>(sizeof(nlmsghdr) + sizeof(inet_diag_msg)) &&
      response.header.nlmsg_type == SOCK_DIAG_BY_FAMILY) {
    return response.found.idiag_inode;
  }
  return std::nullopt;
}

// Finds the socket's inode by scanning the kernel's list of all sockets. This is slow if there are many, so
// it is only the fallback for inode_from_netlink(). A dual-stack socket is listed in tcp6. Each line has the
// form "sl local_address rem_address st tx:rx tr:tm retrnsmt uid timeout inode ...".
std::optional<std::string> inode_from_proc(const Endpoints& endpoints) {
  const std::string local_end = fmt::format(":{:04X}", ntohs(endpoints.other.sin_port));
  const std::string remote_end = fmt::format(":{:04X}", ntohs(endpoints.own.sin_port));
  for (const char* const table : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    std::ifstream file(table);
    std::string line;
    while (std::getline(file, line)) {
      std::istringstream words(line);
      std::string number;
      std::string local;
      std::string remote;
      words >> number >> local >> remote;
      if (!local.ends_with(local_end) || !remote.ends_with(remote_end)) {
        continue;
      }
      std::string word;
      for (int i = 0; i < 7; ++i) {
        words >> word;
      }
      if (!word.empty() && word != "0") {
        return word;
      }
    }
  }
  return std::nullopt;
}

bool owns_socket(pid_t process, const std::string& socket) {
  std::error_code error;
  const std::string folder = fmt::format("/proc/{}/fd", process);
  for (std::filesystem::directory_iterator file(folder, error), end; !error && file != end;
       file.increment(error)) {
    std::error_code gone;
    if (std::filesystem::read_symlink(file->path(), gone).string() == socket) {
      return true;
    }
  }
  return false;
}

}  // namespace

std::optional<pid_t> owner_of_other_end(int accepted, std::span<const pid_t> candidates) {
  const auto endpoints = endpoints_of(accepted);
  if (!endpoints) {
    return std::nullopt;
  }
  const auto netlink_inode = inode_from_netlink(*endpoints);
  const auto inode =
      netlink_inode ? std::optional(std::to_string(*netlink_inode)) : inode_from_proc(*endpoints);
  if (!inode || inode == "0") {
    return std::nullopt;
  }
  const std::string socket = fmt::format("socket:[{}]", *inode);
  for (const pid_t process : candidates) {
    if (owns_socket(process, socket)) {
      return process;
    }
  }
  return std::nullopt;
}

}  // namespace parley::demo
