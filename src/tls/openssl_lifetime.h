// Disables OpenSSL's clean-up at process exit.
#pragma once

namespace parley::tls {

// By default, OpenSSL frees its locks when main() returns. A gRPC thread, which cannot be joined, may then
// still be in the handshake of a destroyed channel. Every program with a TLS client must therefore call this
// function before any other use of OpenSSL.
void disable_openssl_exit_cleanup();

}  // namespace parley::tls
