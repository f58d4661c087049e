// A library for LD_PRELOAD. After the program's exit handlers have run, it prints whether OpenSSL is still
// usable, as it must be for any thread that is still running.
#include <openssl/crypto.h>

#include <cstdio>

namespace {

[[gnu::destructor]] void look_at_openssl() {
  std::fputs(OPENSSL_init_crypto(0, nullptr) == 1 ? "OpenSSL is whole\n" : "OpenSSL is gone\n", stderr);
}

}  // namespace
