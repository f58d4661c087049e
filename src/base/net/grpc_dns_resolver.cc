#include "base/net/grpc_dns_resolver.h"

#include <cstdlib>

namespace parley::base {

void use_system_dns_resolver() { ::setenv("GRPC_DNS_RESOLVER", "native", 0); }

}  // namespace parley::base
