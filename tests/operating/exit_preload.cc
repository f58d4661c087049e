// A library that is loaded in front of a program's others, and says after its exit handlers whether a thread
// that still runs could use OpenSSL.
#include <openssl/crypto.h>

#include <cstdio>

namespace {

[[gnu::destructor]] void look_at_openssl() {
  std::fputs(OPENSSL_init_crypto(0, nullptr) == 1 ? "OpenSSL is whole\n" : "OpenSSL is gone\n", stderr);
}

}  // namespace
