#include "base/net/listen_address.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <string.h>

#include <cerrno>

namespace parley::base {

bool is_wildcard_address(const Address& address) {
  in_addr ipv4{};
  in6_addr ipv6{};
  return (::inet_aton(address.host.c_str(), &ipv4) == 1 && ipv4.s_addr == INADDR_ANY) ||
         (::inet_pton(AF_INET6, address.host.c_str(), &ipv6) == 1 && IN6_IS_ADDR_UNSPECIFIED(&ipv6));
}

std::string describe_bind_error(int error_number) {
  switch (error_number) {
    case EADDRINUSE:
      return "the address is in use";
    case EADDRNOTAVAIL:
      return "this machine has no such address";
    case EACCES:
      return "permission denied: ports below 1024 require root";
    default:
      return ::strerrordesc_np(error_number);
  }
}

}  // namespace parley::base
