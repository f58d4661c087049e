// How long OpenSSL lasts. Owned by: main, before anything else uses OpenSSL.
#pragma once

namespace parley::tls {

// OpenSSL frees its locks when main returns. A thread of gRPC, which nobody can join, may then still be in
// the handshake of a channel that is gone. For every program that has a client with TLS.
void keep_library_at_exit();

}  // namespace parley::tls
