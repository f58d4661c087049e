// An LD_PRELOAD library that makes a node hash new passwords with the least memory and time that argon2id
// allows. At the production cost, hashing took most of the nodes' CPU time in the tests, because each test
// starts new nodes and creates new accounts.
//
// A stored hash includes its cost parameters, so verification needs no change. With this library, logins
// finish sooner and a node's peak memory is up to 64 MiB lower. A suite that needs slow logins, or that
// checks a node's memory, must call parley_use_real_password_cost in its CMakeLists.txt.
//
// A node hashes a dummy password at start-up, before it serves requests. If the environment variable
// PARLEY_TEST_REAL_START_UP is set, that hash has the production cost, so the start-up takes its usual time.
#include <dlfcn.h>
#include <sodium.h>

#include <atomic>
#include <cstddef>
#include <cstdlib>

extern "C" int crypto_pwhash_str_alg(char out[crypto_pwhash_STRBYTES], const char* const password,
                                     unsigned long long password_size, unsigned long long passes,
                                     std::size_t memory_size_bytes, int algorithm) {
  static std::atomic<bool> is_first_hash{true};
  const bool keeps_cost =
      is_first_hash.exchange(false) && std::getenv("PARLEY_TEST_REAL_START_UP") != nullptr;
  const auto original =
      reinterpret_cast<decltype(&crypto_pwhash_str_alg)>(::dlsym(RTLD_NEXT, "crypto_pwhash_str_alg"));
  return original(out, password, password_size, keeps_cost ? passes : crypto_pwhash_OPSLIMIT_MIN,
                  keeps_cost ? memory_size_bytes : crypto_pwhash_MEMLIMIT_MIN, algorithm);
}
