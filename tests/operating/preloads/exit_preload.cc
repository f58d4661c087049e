// A library for LD_PRELOAD. After the program's exit handlers have run, the library prints whether OpenSSL is
// still usable. OpenSSL must stay usable, because other threads may still be running.
#include <openssl/crypto.h>

#include <cstdio>

namespace {

[[gnu::destructor]] void look_at_openssl() {
  std::fputs(OPENSSL_init_crypto(0, nullptr) == 1 ? "OpenSSL is whole\n" : "OpenSSL is gone\n", stderr);
}

}  // namespace
