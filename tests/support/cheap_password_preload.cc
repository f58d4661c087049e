// An LD_PRELOAD library that makes a node hash new passwords with the least memory and time that argon2id
// allows. At the production cost, hashing took most of the nodes' CPU time in the tests, because each test
// starts new nodes and creates new accounts.
//
// A stored hash includes its cost parameters, so verification needs no change. With this library, logins
// finish sooner, and each busy hashing thread uses about 64 MiB less memory. A suite that needs slow logins,
// or that checks a node's memory, must call parley_use_real_password_cost in its CMakeLists.txt.
#include <dlfcn.h>
#include <sodium.h>

#include <cstddef>

extern "C" int crypto_pwhash_str_alg(char out[crypto_pwhash_STRBYTES], const char* const password,
                                     unsigned long long password_size, unsigned long long /*passes*/,
                                     std::size_t /*memory_size_bytes*/, int algorithm) {
  const auto original =
      reinterpret_cast<decltype(&crypto_pwhash_str_alg)>(::dlsym(RTLD_NEXT, "crypto_pwhash_str_alg"));
  return original(out, password, password_size, crypto_pwhash_OPSLIMIT_MIN, crypto_pwhash_MEMLIMIT_MIN,
                  algorithm);
}
