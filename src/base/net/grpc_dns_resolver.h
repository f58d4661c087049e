// Makes gRPC resolve host names in the same way as other programs on the machine.
#pragma once

namespace parley::base {

// Selects the system's resolver, unless the user has set GRPC_DNS_RESOLVER. gRPC's built-in resolver supports
// only DNS and /etc/hosts, and ignores .local names and the other sources in /etc/nsswitch.conf. Call this
// from main(), before gRPC is used and before any thread starts.
void use_system_dns_resolver();

}  // namespace parley::base
