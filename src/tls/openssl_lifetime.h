// Disables OpenSSL's clean-up at process exit.
#pragma once

namespace parley::tls {

// Keeps OpenSSL from freeing its locks when main() returns. A gRPC thread, which cannot be joined, may still
// be running a TLS handshake at that time, and would use the freed locks. Every program with a gRPC client
// that uses TLS must call this function before any other use of OpenSSL.
void disable_openssl_exit_cleanup();

}  // namespace parley::tls
